import { expect, test } from "bun:test";
import { blake2b } from "@noble/hashes/blake2.js";
import { AclPolicy, AclRole, AclToken } from "../wire/structs/acl.ts";
import { policyHash, roleHash, tokenHash } from "./hashes.ts";
import { builtInPolicies } from "./rules/built-in.ts";

const text = (hash: Uint8Array): string => hash.toBase64();
const Policies = [{ ID: "00000000-0000-0000-0000-000000000002", Name: "of no account" }];
const NodeIdentities = [{ NodeName: "n", Datacenter: "dc1" }];

// All values were recorded from Consul 1.16.4.
test("tokens have the hash that Consul gives them", () => {
  expect(text(tokenHash(AclToken.make({})))).toBe("NLOoV2WBU8ieJIrYXXx8NRb5C2xU61pVVWRDLEIMxlU=");
  expect(text(tokenHash(AclToken.make({ Description: "Anonymous Token" })))).toBe(
    "RNVFSWnfd5DUOuB8vplp+imivlIna3fKQVnkUHh21cA=",
  );
  const ServiceIdentities = [{ ServiceName: "web", Datacenters: null }];
  const linked = { Description: "t", Local: true, Policies, ServiceIdentities, NodeIdentities };
  expect(text(tokenHash(AclToken.make(linked)))).toBe("biHHuG+fGazT/qkt5p4P89qfFSPorQgYZY4QEyzJz9s=");
});

test("policies have the hash that Consul gives them", () => {
  const builtIn = builtInPolicies.map(({ name: Name, description: Description, rules: Rules }) =>
    text(policyHash(AclPolicy.make({ Name, Description, Rules }))),
  );
  expect(builtIn).toEqual([
    "+TzVGrd3uSVx3Bl8FV5O0BsKc1idAee6ZpEw9WDfaW8=",
    "4jtyawyzzig+Ys5HfPI91O3UHLHiXtPlNG7aHEmlesk=",
  ]);
  const Rules = 'key "a" { policy = "read" }';
  const policy = AclPolicy.make({ Name: "h", Description: "é", Rules, Datacenters: ["dc1", "dc2"] });
  expect(text(policyHash(policy))).toBe("HrVoY4SCYxyMQf1strBMqYbHEPgeksC22pmnXPZaycg=");
});

test("roles have the hash that Consul gives them", () => {
  const ServiceIdentities = [{ ServiceName: "web", Datacenters: ["dc1", "dc2"] }];
  const role = AclRole.make({ Name: "hr", Description: "d", Policies, ServiceIdentities, NodeIdentities });
  expect(text(roleHash(role))).toBe("/gIMGUx5vnJVmTF8+an9GdJC/8mxEw0HlshMolDBpEE=");
});

test.each([0, 127, 128, 129, 256, 10_000])(
  "the hash of %d characters is the same on Bun and Node",
  (length) => {
    const Rules = "é\ud800x".repeat(length).slice(0, length);
    const portable = blake2b(new TextEncoder().encode(Rules), { dkLen: 32 });
    expect(policyHash(AclPolicy.make({ Rules }))).toEqual(portable);
  },
);
