import { expect, test } from "bun:test";
import { must } from "../lib/assert.ts";
import { runsConsul } from "./known-servers.ts";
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
