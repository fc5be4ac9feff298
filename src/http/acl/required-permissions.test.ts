import { expect, test } from "bun:test";
import { requiredPermissions } from "./required-permissions.ts";

const checks: Readonly<Record<string, string>> = { "service:web": "web", disk: "" };

test.each([
  ["/v1/agent/check/pass/service:web", "", ["service:write web"]],
  ["/v1/agent/check/deregister/disk", "", ["node:write n1"]],
  ["/v1/agent/check/pass/unknown", "", []],
  ["/v1/agent/check/register", "web", ["service:write web"]],
  ["/v1/agent/check/register", "", ["node:write n1", "service:write "]],
  ["/v1/catalog/deregister", "web", ["node:write web", "service:write web"]],
  ["/v1/catalog/register", "web", []],
])("PUT %s with the name %j is also allowed by each of %j alone", (path, name, expected) => {
  const [, ...others] =
    requiredPermissions({
      method: "PUT",
      path,
      name,
      nodeName: "n1",
      serviceName: () => undefined,
      checkService: (id) => checks[id],
      keyListPolicy: false,
    }) ?? [];
  expect(others.map((way) => way.map((one) => `${one.permission} ${one.name}`).join())).toEqual([
    ...expected,
  ]);
});
