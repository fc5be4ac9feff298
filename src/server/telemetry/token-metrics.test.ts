import { expect, test } from "bun:test";
import { noMetrics } from "../../lib/metrics.ts";
import { AclWorld } from "../acl/testing/kit.ts";

test("a server times the token of each RPC once, also an unknown one", async () => {
  const timed: string[] = [];
  const world = await AclWorld.open({ metrics: { ...noMetrics, timer: (name) => void timed.push(name) } });
  const { AccessorID } = await world.token({});
  timed.length = 0;
  await world.read(AccessorID);
  await world.read(AccessorID, "unknown").catch(String);
  expect(timed).toEqual(["acl.ResolveToken", "acl.ResolveToken"]);
});
