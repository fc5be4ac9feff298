import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { HttpWorld } from "../testing/world.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const writes = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, at) => ({ KV: { Verb: "set", Key: `k${at}`, Value: btoa("value") } }));

test("a large transaction waits for the next time slice, and a small one overtakes it", async () => {
  const world = new HttpWorld();
  await world.clock.slicer.checkpoint("queries");
  world.clock.spend(10);

  const large = world.send("PUT txn", writes(64));
  expect((await world.send("PUT txn", writes(2))).status).toBe(200);
  expect((await world.send("GET kv/k63")).status).toBe(404);

  await world.clock.pass(1);
  expect((await large).status).toBe(200);
  expect((await world.send("GET kv/k63")).status).toBe(200);
});

test("a large transaction is parsed, proposed and rendered in three steps, and a small one in none", async () => {
  const world = new HttpWorld();
  const steps: string[] = [];
  const checkpoint = async (queue = ""): Promise<void> => {
    steps.push(`${queue}: ${(await world.send("GET kv/k63")).status}`);
  };
  world.clock.slicer.startJob = () => Object.assign(untimedSlicer(), { checkpoint });
  await world.send("PUT txn", writes(2));
  expect(steps).toEqual([]);
  await world.send("PUT txn", writes(64));
  expect(steps).toEqual(["transactions: 404", "computations: 404", "renderings: 200"]);
});

test("a long tree is filtered and rendered like a short one, also beside a write", async () => {
  const world = new HttpWorld();
  const keys = Array.from(
    { length: 1_200 },
    (_, at) => `t/${at % 4 === 0 ? "hidden" : "shown"}/${at}`,
  ).sort();
  for (const key of keys) kvSet(world.store, 1, DirEntry.make({ Key: utf8ByteString(key) }));
  world.store.commit();
  const run = async (line: string, ...ops: readonly object[]) => {
    const answer = world.send(
      line,
      ops,
      'key_prefix "" { policy = "write" } key_prefix "t/hidden/" { policy = "deny" }',
    );
    await world.clock.pass(10);
    return JSON.parse((await answer).text) as { Results: { KV: { Key: string } }[] };
  };
  const tree = (Key: string): object => ({ KV: { Verb: "get-tree", Key } });
  const shown = keys.filter((key) => key.startsWith("t/shown/"));
  const short = await run("PUT txn", tree("t/hid"));
  expect(short).toMatchObject({ Results: [], ResultsFilteredByACLs: true });
  const long = await run("PUT txn", tree("t/"));
  expect(long.Results.map(({ KV }) => KV.Key)).toEqual(shown);
  expect<unknown>({ ...long, Results: [] }).toEqual(short);
  expect(await run("PUT txn?pretty", tree("t/"))).toEqual(long);
  const written = await run("PUT txn", tree("t/"), { KV: { Verb: "delete", Key: "t/shown/1" } });
  expect<unknown>(written).toEqual({ Results: long.Results, Errors: null });
});

test("many reads of a long tree take turns, and a read of a short one overtakes them", async () => {
  const world = new HttpWorld();
  for (let at = 0; at < 5_000; at += 1) {
    kvSet(world.store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`) }));
  }
  world.store.commit();
  await world.clock.slicer.checkpoint("queries");
  world.clock.spend(10);
  const rules = 'key_prefix "" { policy = "write" } key_prefix "t/" { policy = "deny" }';
  const countKeys = async (Key: string): Promise<number> => {
    const { text } = await world.send("PUT txn", [{ KV: { Verb: "get-tree", Key } }], rules);
    return (JSON.parse(text) as { Results: readonly unknown[] }).Results.length;
  };

  const long = Promise.all([countKeys("t"), countKeys("t"), countKeys("t"), countKeys("t")]);
  await settled();
  await world.send("PUT kv/tardy", "value");
  expect(await countKeys("tardy")).toBe(1);
  await world.clock.pass(10);
  // Only a read that has waited sees the later key.
  expect(await long).toEqual([0, 0, 1, 1]);
});
