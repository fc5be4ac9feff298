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
      Name: "people",
      Type: "oidc",
      MaxTokenTTL: "1h",
      TokenNameFormat: "${value.user}",
      Config: { OIDCClientID: "consul", OIDCClientSecret: "hush" },
    });
  });

  test("accepts a new secret", () => {
    const changed = methodDraftOf(method).replace("<hidden>", "new");
    expect(parseMethodDraft(changed, method, notJson).Config).toMatchObject({ OIDCClientSecret: "new" });
  });

  test.each(["{", "null", '"x"'])("rejects %s", (draft) => {
    expect(() => parseMethodDraft(draft, method, notJson)).toThrow("not JSON");
  });
});

test("service and node identities round-trip", () => {
  const services = parseServices("web  api:dc1,dc2\n");
  expect(services).toEqual([
    { ServiceName: "web", Datacenters: [] },
    { ServiceName: "api", Datacenters: ["dc1", "dc2"] },
  ]);
  expect(services.map(renderService)).toEqual(["web", "api:dc1,dc2"]);
  expect(parseNodes("n1:dc2 n2", "dc1").map(renderNode)).toEqual(["n1:dc2", "n2:dc1"]);
});
