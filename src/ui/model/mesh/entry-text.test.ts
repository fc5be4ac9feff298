import { expect, test } from "bun:test";
import { parseUserObject } from "../../../client/json/user-json.ts";
import {
  renderEntry,
  withSecretsOf,
  unknownProtocols,
  unknownGatewayModes,
  withMarkOf,
} from "./entry-text.ts";

const own = { Kind: "inline-certificate", Name: "c", PrivateKey: "secret", Later: { Big: 2n ** 63n - 1n } };
const stored = { ...own, ModifyIndex: 7 };

test("an entry survives the editor with unknown members, large integers and its hidden key", () => {
  const text = renderEntry(stored);
  expect(text).not.toContain("secret");
  expect(withSecretsOf(stored, parseUserObject(text))).toEqual(own);
});

test("a typed key replaces the stored one", () => {
  expect(withSecretsOf(stored, { PrivateKey: "new" })).toEqual({ PrivateKey: "new" });
});

test.each([
  [{ Kind: "service-defaults", Protocol: "htp" }, ["htp"]],
  [{ Kind: "service-defaults", Protocol: "HTTP2", Meta: { protocol: "x" } }, []],
  [{ kind: "service-defaults", upstream_config: { overrides: [{ protocol: "h2" }] } }, ["h2"]],
  [{ Kind: "proxy-defaults", Config: { protocol: "https" } }, ["https"]],
  [{ Kind: "mesh", Protocol: "htp" }, []],
])("finds the unknown protocols of %j", (entry, expected) => {
  expect(unknownProtocols(entry)).toEqual(expected);
});

test.each([
  [{}, { Meta: { "managed-by": "platform" } }],
  [{ meta: [{ a: "b" }] }, { meta: { a: "b", "managed-by": "platform" } }],
  [{ Meta: { "managed-by": "shop" } }, { Meta: { "managed-by": "shop" } }],
  [{ Meta: "malformed" }, { Meta: "malformed" }],
])("the edit %j of an owned entry is saved as %j", (edited, saved) => {
  expect(withMarkOf({ Meta: { "managed-by": "platform" } }, edited)).toEqual(saved);
  expect(withMarkOf({ Meta: { other: "x" } }, edited)).toEqual(edited);
});

test("a restored mark keeps its place, and an empty one may go", () => {
  const owned = { Kind: "mesh", Meta: { a: "b", "managed-by": "platform" }, TLS: {} };
  expect(renderEntry(withMarkOf(owned, { ...owned, Meta: { a: "b" } }))).toBe(renderEntry(owned));
  expect(Object.keys(withMarkOf(owned, { Kind: "mesh", TLS: {} }))).toEqual(Object.keys(owned));
  expect(withMarkOf({ Meta: { "managed-by": "" } }, {})).toEqual({});
});

test("finds unknown mesh gateway modes at any depth", () => {
  const Overrides = [{ mesh_gateway: [{ mode: "Remote" }] }, { MeshGateway: { Mode: "local" } }];
  const entry = { Mode: "direct", MeshGateway: { Mode: "locl" }, UpstreamConfig: { Overrides } };
  expect(unknownGatewayModes(entry)).toEqual(["locl", "Remote"]);
});
