import { describe, expect, test } from "bun:test";
import { parseSpiffeId, renderSpiffeId, type SpiffeId } from "./spiffe.ts";

const host = "1234.consul";
const common = { host, partition: "default", datacenter: "dc1" } as const;
const names: readonly (readonly [text: string, id: SpiffeId])[] = [
  [
    "spiffe://1234.consul/ns/default/dc/dc1/svc/web",
    { ...common, kind: "service", namespace: "default", service: "web" },
  ],
  [
    "spiffe://1234.consul/ap/other/ns/foo%2Fbar/dc/dc1/svc/a%20b%2Fc",
    { ...common, kind: "service", partition: "other", namespace: "foo/bar", service: "a b/c" },
  ],
  ["spiffe://1234.consul/agent/client/dc/dc1/id/node-1", { ...common, kind: "agent", agent: "node-1" }],
  [
    "spiffe://1234.consul/ap/other/agent/client/dc/dc1/id/n",
    { ...common, kind: "agent", partition: "other", agent: "n" },
  ],
  ["spiffe://1234.consul/agent/server/dc/dc1", { host, kind: "server", datacenter: "dc1" }],
  ["spiffe://1234.consul/gateway/mesh/dc/dc1", { ...common, kind: "mesh-gateway" }],
  ["spiffe://1234.consul", { host, kind: "signing" }],
];

test.each(names)("%s", (text, id) => {
  expect(parseSpiffeId(text)).toEqual(id);
  expect(renderSpiffeId(id)).toBe(text);
});

describe("is refused:", () => {
  test.each([
    ["http://1234.consul/ns/default/dc/dc1/svc/web", "SPIFFE ID must have 'spiffe' scheme"],
    ["", "SPIFFE ID must have 'spiffe' scheme"],
    ["spiffe://1234.consul/ns/default/dc/dc1", "SPIFFE ID is not in the expected format"],
    ["spiffe://1234.consul/ns/default/dc/dc1/svc/a/b", "SPIFFE ID is not in the expected format"],
    ["spiffe://1234.consul/ns/default/dc/dc1/svc/%ff", "Invalid service"],
  ])("%s", (text, reason) => {
    expect(() => parseSpiffeId(text)).toThrow(reason);
  });
});
