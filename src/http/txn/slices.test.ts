import { expect, test } from "bun:test";
import { TimeSlicer } from "../../lib/async/time-slicer.ts";
import { HttpWorld } from "../testing/world.ts";

const writes = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, at) => ({ KV: { Verb: "set", Key: `k${at}`, Value: btoa("value") } }));

test("a large transaction waits for the next time slice, and a small one overtakes it", async () => {
  const world = new HttpWorld();
  const slicer = new TimeSlicer(world.clock);
  Object.assign(world.clock, { slicer });
  await slicer.next("queries");
  world.clock.spend(10);

  const large = world.send("PUT txn", writes(64));
  expect((await world.send("PUT txn", writes(2))).status).toBe(200);
  expect((await world.send("GET kv/k63")).status).toBe(404);

  await world.clock.pass(1);
  expect((await large).status).toBe(200);
  expect((await world.send("GET kv/k63")).status).toBe(200);
});
