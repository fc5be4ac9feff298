import { expect, test } from "bun:test";
import { must } from "../lib/assert.ts";
import { addressResolver, runsConsul } from "./known-servers.ts";
import { testPool } from "./testing/kit.ts";

test("only a server that gossip shows without Proconsul's tag runs Consul, even if it has failed", () => {
  const member = must(testPool.members()[0], "the pool has a server");
  const { ft_proconsul: _, ...consulTags } = member.tags;
  const members = [
    { ...member, tags: { ...member.tags, id: "proconsul" } },
    { ...member, tags: { ...consulTags, id: "consul" } },
    { ...member, tags: { ...consulTags, id: "failed" }, status: "failed" as const },
    { ...member, tags: { ...consulTags, id: "client", role: "node" } },
  ];
  const ids = ["proconsul", "consul", "failed", "client", "unknown"];
  expect(ids.filter((id) => runsConsul({ members: () => members }, id))).toEqual(["consul", "failed"]);
});

test("the address of a Raft peer follows its join, move and removal", () => {
  const member = must(testPool.members()[0], "the pool has a server");
  const tags = { ...member.tags, id: "peer", port: "8300" };
  let members = [member];
  const resolve = addressResolver({ members: () => members });
  const seen = [[], ["10.0.0.1"], ["10.0.0.2"], []].map((addresses) => {
    members = addresses.map((address) => ({ ...member, address, tags }));
    return resolve("peer");
  });
  expect(seen).toEqual([undefined, "10.0.0.1:8300", "10.0.0.2:8300", undefined]);
});
