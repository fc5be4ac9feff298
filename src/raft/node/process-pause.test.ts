/** A paused process must read the messages that arrived meanwhile before it checks its election timeout. */
import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { seededRng } from "../../lib/rng.ts";
import { defaultRaftOptions } from "../core/options.ts";
import { appendFrom } from "../core/testing/cluster.ts";
import { MemoryLogStore } from "./memory-log-store.ts";
import { MemorySnapshotStore } from "./memory-snapshot-store.ts";
import { openRaftNode } from "./raft-node.ts";
import { ListMachine, TestCluster, text } from "./testing/kit.ts";
import type { Transport, TransportHandler } from "./transport/transport.ts";

test.each([
  { unread: true, what: "a heartbeat waits to be read, and nobody stands for election" },
  { unread: false, what: "nothing has come, and the others are asked for their votes" },
])("after a pause $what", async ({ unread }) => {
  const clock = new ManualClock();
  const turn: (() => void)[] = [];
  const sent: string[] = [];
  let handler: TransportHandler | undefined;
  const transport: Transport = {
    send: ({ address }) => {
      sent.push(address);
      return new Promise(() => undefined);
    },
    flush: () => undefined,
    sendSnapshot: () => Promise.resolve({ kind: "failed" }),
    serve: (one) => {
      handler = one;
      return { [Symbol.dispose]: () => undefined };
    },
  };
  const nextTurn = async (): Promise<void> => {
    for (const run of turn.splice(0)) run();
    await new Promise((resolve) => setImmediate(resolve));
  };
  let isOpen = false;
  const opening = openRaftNode(
    {
      machine: new ListMachine(),
      store: new MemoryLogStore(),
      snapshots: new MemorySnapshotStore(clock),
      transport,
      clock,
      rng: seededRng(1),
      log: silentLog,
      metrics: noMetrics,
      defer: (run) => void turn.push(run),
    },
    {
      id: "n1",
      address: "n1:8300",
      raft: defaultRaftOptions,
      bootstrap: ["n1", "n2", "n3"].map((id) => ({ id, address: `${id}:8300`, voter: true })),
    },
  );
  void opening.then(() => (isOpen = true));
  while (!isOpen || turn.length > 0) await nextTurn();
  clock.advance(10_000);
  await nextTurn();
  expect(sent).toEqual([]);
  if (unread) void handler?.request(appendFrom({ term: 1 }));
  await nextTurn();
  expect(sent).toEqual(unread ? [] : ["n2:8300", "n3:8300"]);
  const node = await opening;
  await node.close();
});

test("a pause of 0.6 s cuts a leader off, but causes no election and fails no write", async () => {
  await using cluster = new TestCluster(3);
  const leader = await cluster.start();
  await cluster.settled(leader.propose(text("before")));
  const { term } = leader.status();
  cluster.clock.advance(600);
  expect(leader.status()).toMatchObject({ isCutOff: true, leaseMs: 0 });
  await cluster.settled(leader.propose(text("after")));
  expect(leader.status()).toMatchObject({ isCutOff: false, role: "leader", term });
});
