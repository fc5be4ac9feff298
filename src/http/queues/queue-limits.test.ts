import { expect, test } from "bun:test";
import { commandBytesMax } from "../../domain/queues.ts";
import { monotonicMs } from "../../lib/clock.ts";
import { QueueMetrics } from "../../server/queues/metrics.ts";
import { featuresInLog } from "../../state/cluster/log-use.ts";
import { kvHistoryLog, kvs } from "../../state/kv/tables.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { queueSettings } from "../../state/queues/settings.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import { QueueSettings } from "../../wire/queues/structs.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { Server } from "../../server/server.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { clientOf } from "../testing/in-process.ts";
import { withSlicer } from "../../lib/scheduling/scheduler.ts";

const json = async (world: World, line: string, body: unknown = "") =>
  JSON.parse(await world.text(line, body));

async function withDeadLetters(count: number, { prefix = "q/", value = "" } = {}): Promise<World> {
  const world = await World.open();
  await world.text(`PUT queue/settings/${prefix}?max-attempts=1`);
  for (let at = 0; at < count; at += 1) {
    const key = await json(world, `PUT kv/${prefix}?sequence`, value);
    await world.text(`PUT queue/claim/${prefix}?session=a`);
    await world.text(`PUT queue/release/${key}?session=a`);
  }
  return world;
}

test.each(["status/?recurse", "dead/q/"])("GET %s yields among unreadable rows", async (path) => {
  const world = await withDeadLetters(20);
  for (let at = 0; at < 20; at += 1) await world.text(`PUT kv/q/${at}/?sequence`);
  let nowMs = 0;
  // Each row takes longer than a slice.
  const clock = withSlicer({
    monotonicMs: () => monotonicMs((nowMs += 5)),
    wallMs: () => world.clock.wallMs(),
    after: (delayMs, fn) => world.clock.after(delayMs, fn),
  });
  const send = clientOf(new Server({ ...world.context, clock }, serverEndpoints()));
  let text: string | undefined;
  const token =
    'key_prefix "" { policy = "list" } key_prefix "q/" { policy = "deny" } key "q/" { policy = "list" }';
  void send(`GET queue/${path}`, "", token).then((answer) => (text = answer.text));
  await settled();
  expect(text).toBeUndefined();
  await world.clock.pass(1);
  expect(text).toBe("[]");
});

test.each([
  ["keys", { prefix: "q".repeat(commandBytesMax.keys / 8) }],
  ["values", { prefix: "q/", value: "v".repeat(commandBytesMax.values / 8) }],
])("dead letters with large %s take several commands", async (_, item) => {
  const world = await withDeadLetters(9, item);
  expect(await json(world, `PUT queue/retry/${item.prefix}?recurse`)).toBe(9);
  const indexes = kvs.all(world.store, "").map(({ ModifyIndex }) => ModifyIndex);
  expect(new Set(indexes).size).toBe(2);
});

test("a report of the metrics scans few queues if their prefixes are long, whatever their bytes", async () => {
  const world = await World.open();
  const prefixes = ["\0", "\u0001", "\u0001\u0002"].map((part) => part.repeat(70_000 / part.length));
  for (const Key of [...prefixes, "a".repeat(70_000), "z/"]) {
    await json(world, "PUT txn", [{ KV: { Verb: "sequence", Key } }]);
  }
  const totals: number[] = [];
  const gauge = (name: string, value: number): void => void (name === "state.queues" && totals.push(value));
  const reporter = new QueueMetrics({ ...world.context, metrics: { ...world.context.metrics, gauge } });
  reporter.report();
  expect(totals).toEqual([]);
  reporter.report();
  expect(totals).toEqual([5]);
});

test("large items trim their own history, without a compaction of the other keys", async () => {
  const world = await World.open();
  for (let at = 0; at < 30; at += 1) await world.text("PUT kv/config", `${at}`);
  for (let at = 0; at < 10; at += 1) {
    await world.text(`DELETE kv/${await json(world, "PUT kv/q/?sequence", "v".repeat(500_000))}`);
  }
  const history = kvHistoryLog.read(world.store);
  expect(history.transientBytes).toBeLessThan(4 * 1024 * 1024);
  expect(history.toArray().filter(({ Key }) => Key === "config")).toHaveLength(30);
});

test("a key that mixes `add` and `put` has the right value in each version, while items displace them", async () => {
  const world = await World.open();
  const values = new Map<number, string>();
  const counts = new Set<number>();
  for (let at = 0; at < 40; at += 1) {
    await world.text(at % 5 < 2 ? "PUT kv/n" : "PUT kv/n?add=1", at % 5 < 2 ? `${100 * at}` : "");
    const { ModifyIndex, Value } = (await world.entry("n")) as { ModifyIndex: number; Value: string };
    values.set(ModifyIndex, Value);
    await world.text(`DELETE kv/${await json(world, "PUT kv/q/?sequence", "v".repeat(500_000))}`);
    const versions: { Version: number }[] = await json(world, "GET kv/n?versions");
    expect(versions.map(({ Version }) => Version)).toEqual(
      [...values.keys()].slice(-versions.length).reverse(),
    );
    const oldest = versions.at(-1)?.Version ?? 0;
    expect(btoa(await world.text(`GET kv/n?version=${oldest}&raw`))).toBe(values.get(oldest) ?? "");
    counts.add(versions.length);
  }
  expect(Math.max(...counts)).toBeGreaterThan(5);
});

test("the deletion of a namespace with restored settings keeps older servers out until a compaction", async () => {
  const { context, store } = await World.open();
  const apply = (Op: "upsert" | "mark" | "remove"): Promise<unknown> =>
    propose(context.consensus, namespaceCommand, {
      Op,
      Policy: null,
      Namespace: Namespace.make({ Name: "team", DeletedAt: 1 }),
    });
  await apply("upsert");
  queueSettings.put(store.in("team"), 1, QueueSettings.make({ Prefix: utf8ByteString("q/") }));
  await apply("mark");
  expect(featuresInLog(store)).not.toContain("queue");
  await apply("remove");
  expect(featuresInLog(store)).toContain("queue");
});
