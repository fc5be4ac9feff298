import { expect, test } from "bun:test";
import { entryFromJson } from "./from-json.ts";

test("an entry decodes the same from an API body and from HCL", () => {
  const body = {
    Kind: "service-resolver",
    Name: "web",
    ConnectTimeout: "3s",
    Subsets: { v1: { OnlyPassing: true } },
    LoadBalancer: { Policy: "ring_hash", HashPolicies: [{ SourceIP: true }] },
  };
  const file = {
    kind: "service-resolver",
    name: "web",
    connect_timeout: "3s",
    subsets: [{ v1: [{ only_passing: "true" }] }],
    load_balancer: [{ policy: "ring_hash", hash_policies: { source_ip: 1 } }],
  };
  expect(entryFromJson(file)).toEqual(entryFromJson(body));
});

test("reports all unknown fields with their paths", () => {
  const given = { Kind: "service-defaults", Bogus: 1, Expose: { zap: 2 }, Tenant: "a" };
  expect(() => entryFromJson(given)).toThrow(
    '3 errors occurred:\n\t* invalid config key "Expose.zap"\n\t* invalid config key "Bogus"\n\t* invalid config key "Tenant"\n\n',
  );
});

test("accepts peer_name for a consumer, and takes bytes literally", () => {
  const given = {
    Kind: "exported-services",
    Name: "default",
    Services: [{ Name: "web", Consumers: [{ peer_name: "east" }] }],
  };
  expect(entryFromJson(given)).toMatchObject({ Services: [{ Consumers: [{ Peer: "east" }] }] });
  const trust = { TrustedCA: { InlineBytes: "YQ==" } };
  const provider = entryFromJson({
    Kind: "jwt-provider",
    JSONWebKeySet: { Remote: { JWKSCluster: { TLSCertificates: trust } } },
  });
  const bytes = new TextEncoder().encode("YQ==");
  expect(provider).toMatchObject({
    JSONWebKeySet: { Remote: { JWKSCluster: { TLSCertificates: { TrustedCA: { InlineBytes: bytes } } } } },
  });
});

test("unwraps HCL block lists in schemaless values", () => {
  const Config = {
    a: [1],
    b: [{ c: [2], d: [{ e: [1] }] }],
    f: { g: [3] },
    k: [[4]],
    l: [{ m: 1 }, { n: [5] }],
  };
  expect(entryFromJson({ Kind: "proxy-defaults", Config })).toMatchObject({
    Config: { a: 1, b: { c: 2, d: { e: 1 } }, f: { g: [3] }, k: [4], l: [{ m: 1 }, { n: [5] }] },
  });
});
