import { expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { findStaleProxies } from "./stale-proxies.ts";

test.each([
  [["service:read", "service:write"], "1 proxy (web-proxy): denied on db."],
  [["service:read"], "1 proxy (web-proxy): see the agent's log."],
  [[], "1 proxy: see the agent's log."],
])("a caller with %j reads %p", (rights: string[], text) => {
  const proxies = [{ id: "web-proxy", service: "web", reason: "denied on db" }];
  const [finding] = findStaleProxies(proxies, { ...allowAll, may: (right) => rights.includes(right) });
  expect(finding?.Fact).toContain(text);
});
