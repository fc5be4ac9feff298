import { expect, test } from "bun:test";
import { redactedUrl, withoutSecrets } from "./redact.ts";
import type { HttpRequest } from "./types.ts";

test.each([
  ["/v1/kv/a?index=7&token=secret-1&stale", "/v1/kv/a?index=7&token=<hidden>&stale"],
  ["/v1/kv/a?token=", "/v1/kv/a?token=<hidden>"],
  ["/v1/kv/a?TOKEN=x&%74oken=secret%2B1", "/v1/kv/a?TOKEN=<hidden>&%74oken=<hidden>"],
  ["/v1/kv/token=a?mytoken=b", "/v1/kv/token=a?mytoken=<hidden>"],
  ["/v1/kv/a?X-Consul-Token=secret-1&ns=b&cas=7", "/v1/kv/a?X-Consul-Token=<hidden>&ns=b&cas=7"],
  ["/v1/kv/a?dc=b;access_token=secret-1&node-meta=a=b", "/v1/kv/a?dc=<hidden>&node-meta=<hidden>"],
  ["/v1/kv/a?%54oken=secret-1&=secret-2&DC=b", "/v1/kv/a?%54oken=<hidden>&=<hidden>&DC=b"],
  ["/v1/kv/a&token=secret-1&accessor=12345678-secret", "/v1/kv/a&token=<hidden>&accessor=12345678<hidden>"],
  ["/v1/kv/a?3f2b7a1c-0000-4000-8000-000000000001", "/v1/kv/a?3f2b7a1c<hidden>"],
  ["/v1/kv/a?raw&3f2b7a1c-0000-4000-8000-000000000001=", "/v1/kv/a?raw&3f2b7a1c<hidden>=<hidden>"],
  ["/v1/kv/a?dc=b;token%3D3f2b7a1c-0000-4000-8000-000000000001", "/v1/kv/a?dc=<hidden>"],
  [
    "/v1/kv/a?acquire=3f2b7a1c-0000-4000-8000-000000000001",
    "/v1/kv/a?acquire=3f2b7a1c-0000-4000-8000-000000000001",
  ],
  ["/v1/acl/clone/secret-1?token=secret-2", "/v1/acl/clone/<hidden>?token=<hidden>"],
  ["/v1/queue/release/q/1?reason=secret-1&delay=1s", "/v1/queue/release/q/1?reason=<hidden>&delay=1s"],
  ["/v1/agent/maintenance?reason=disk", "/v1/agent/maintenance?reason=disk"],
  ["/v1/acl/token/secret-1", "/v1/acl/token/<hidden>"],
  ["/v1/acl/token/self", "/v1/acl/token/self"],
  ["/v1/acl/record/12345678-secret?for=1h", "/v1/acl/record/12345678<hidden>?for=1h"],
  ["/v1/acl/explain?%61ccessor=12345678-secret&dc=b", "/v1/acl/explain?%61ccessor=12345678<hidden>&dc=b"],
  ["/v1/acl/explain&accessor=12345678-secret", "/v1/acl/explain&accessor=<hidden>"],
  ["/v1/acl/explain?accessor=12345678", "/v1/acl/explain?accessor=12345678"],
  ["/v1/acl/tokens", "/v1/acl/tokens"],
  ["/v1/acl/tokens?filter=SecretID==%22a;b%22&stale", "/v1/acl/tokens?filter=<hidden>&stale"],
  ["/v1/acl/tokens?dc=a;%46ilter=b&role=c", "/v1/acl/tokens?dc=<hidden>&role=c"],
  ["/v1/acl/tokens&filter=SecretID==a", "/v1/acl/tokens&filter=<hidden>"],
  ["/v1/acl/tokens?role=3f2b7a1c-0000-4000-8000-000000000001", "/v1/acl/tokens?role=3f2b7a1c<hidden>"],
  ["/v1/kv/a&match=b?match=secret-1&values", "/v1/kv/a&match=b?match=<hidden>&values"],
  ["/v1/activity?search=secret-1", "/v1/activity?search=<hidden>"],
  ["/v1/agent/check/fail/a?note=secret-1", "/v1/agent/check/fail/a?note=<hidden>"],
])("%s", (url, shown) => {
  const [path = "", search = ""] = url.split("?");
  expect(redactedUrl({ path, search })).toBe(shown);
});

test.each([
  ["token=AAAAAA&token=hidden&token=%3Chidde", "AAAAAAAAAAAA", "<hidden><hidden>"],
  ["accessor=AAAAAAAAA&accessor=A%3Chidden%3E", "AAAAAAAAA", "AAAAAAAA<hidden>"],
  ["token=a.c(e[g&token=a.c(e[g-2", "a.c(e[g-2 abc(e[g", "<hidden> abc(e[g"],
  ["token=secret-one&accessor=secret-one", "no secret-one", "no <hidden>"],
  [Array.from({ length: 65 }, (_, at) => `token=secret${at}`).join("&"), "any text", "<hidden>"],
])("the values of a request never match their own replacements: %#", (search, text, expected) => {
  const request = { path: "/v1/x", search, header: () => undefined } as unknown as HttpRequest;
  expect(withoutSecrets(text, request)).toBe(expected);
});

test("an error of an ACL route shows only the start of an ID, which may be a secret", () => {
  const text = 'No such ACL policy with ID "3f2b7a1c-0000-4000-8000-000000000001"';
  const shown = (path: string): string => withoutSecrets(text, { path, search: "", header: () => undefined });
  expect([shown("/v1/acl/role"), shown("/v1/session/create")]).toEqual([
    'No such ACL policy with ID "3f2b7a1c<hidden>"',
    text,
  ]);
});
