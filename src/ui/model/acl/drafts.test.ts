import { describe, expect, test } from "bun:test";
import type { AclAuthMethod } from "../../../client/acl/rows.ts";
import { parseNodes, parseServices, renderNode, renderService } from "./identities.ts";
import { methodDraftOf, parseMethodDraft } from "./method-draft.ts";

describe("the definition of an auth method", () => {
  const method: AclAuthMethod = {
    Name: "people",
    Type: "oidc",
    DisplayName: "",
    Description: "",
    MaxTokenTTL: "8h0m0s",
    TokenLocality: "",
    TokenNameFormat: "${value.user}",
    Config: { OIDCClientID: "consul", OIDCClientSecret: "hush" },
    CreateIndex: 3,
    ModifyIndex: 4,
    Namespace: "",
    Partition: "",
    NamespaceRules: [],
  };
  const notJson = (why: string): string => `not JSON: ${why}`;

  test("masks the secret and preserves it on save", () => {
    const draft = methodDraftOf(method);
    expect(draft).not.toContain("hush");
    const changed = draft.replace("8h0m0s", "1h");
    expect(parseMethodDraft(changed, method, notJson)).toEqual({
      ...method,
      CreateIndex: 0,
      ModifyIndex: 0,
      MaxTokenTTL: "1h",
    });
  });

  test("shows public keys, and hides a private one", () => {
    const Config = {
      JWTValidationPubKeys: ["public"],
      OIDCClientAssertion: { PrivateKey: { PemKey: "hush" } },
    };
    expect(JSON.parse(methodDraftOf({ ...method, Config })).Config).toEqual({
      ...Config,
      OIDCClientAssertion: "<hidden>",
    });
  });

  test("reads field names in any case, as the agent does", () => {
    const { Name, Namespace, Config } = parseMethodDraft(
      '{"Name": "a", "name": "b", "NAMESPACE": "team", "config": {"x": 1}}',
      method,
      notJson,
    );
    expect({ Name, Namespace, Config }).toEqual({ Name: "b", Namespace: "team", Config: { x: 1 } });
  });

  test("accepts a new secret", () => {
    const changed = methodDraftOf(method).replace("<hidden>", "new");
    expect(parseMethodDraft(changed, method, notJson).Config).toMatchObject({ OIDCClientSecret: "new" });
  });

  test.each(["{", "null", '"x"'])("rejects %s", (draft) => {
    expect(() => parseMethodDraft(draft, method, notJson)).toThrow("not JSON");
  });
});

const parsing = { datacenter: "dc1", malformed: (identity: string) => `malformed: ${identity}` };

test.each(["web: dc1 api:dc1,dc2", " web :dc1\tapi : dc1,dc2 "])(
  "spaces in %j widen no identity",
  (typed) => {
    expect(parseServices(typed, parsing).map(renderService)).toEqual(["web:dc1", "api:dc1,dc2"]);
  },
);

test.each([
  "web:",
  "web: ",
  ":dc1",
  "web:,",
  "web:dc1,",
  "web:dc1, api:dc2",
  "web:dc1, api",
  "web:dc1 ,dc2",
  "web, api",
])("refuses the identities %j", (typed) => {
  expect(() => parseServices(typed, parsing)).toThrow("malformed");
  expect(() => parseNodes(typed, parsing)).toThrow("malformed");
});

test("service and node identities round-trip", () => {
  const services = parseServices("web  api:dc1,dc2\n", parsing);
  expect(services).toEqual([
    { ServiceName: "web", Datacenters: [] },
    { ServiceName: "api", Datacenters: ["dc1", "dc2"] },
  ]);
  expect(services.map(renderService)).toEqual(["web", "api:dc1,dc2"]);
  expect(parseNodes("n1: dc2 n2", parsing).map(renderNode)).toEqual(["n1:dc2", "n2:dc1"]);
});
