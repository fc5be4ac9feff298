import { expect, test } from "bun:test";
import { requiredPermissions } from "./required-permissions.ts";

const checks: Readonly<Record<string, string>> = { "service:web": "web", disk: "" };

test.each([
  ["/v1/agent/check/pass/service:web", "", ["service:write web"]],
  ["/v1/agent/check/deregister/disk", "", ["node:write n1"]],
  ["/v1/agent/check/pass/unknown", "", ["node:write n1", "service:write "]],
  ["/v1/agent/check/register", "web", ["service:write web"]],
  ["/v1/agent/check/register", "", ["node:write n1", "service:write "]],
  ["/v1/catalog/deregister", "web", ["node:write web", "service:write web"]],
  ["/v1/catalog/register", "web", []],
])("PUT %s with the name %j is allowed by each of %j alone", (path, name, expected) => {
  const ways =
    requiredPermissions({
      method: "PUT",
      path,
      name,
      nodeName: "n1",
      serviceName: () => undefined,
      checkService: (id) => checks[id],
      keyListPolicy: false,
    }) ?? [];
  const alone = ways.filter((way) => way.length === 1).flat();
  expect(alone.map((one) => `${one.permission} ${one.name}`)).toEqual([...expected]);
  // A check with a known owner has no other way.
  if (expected.length === 1) expect(ways).toHaveLength(1);
});
