import { expect, test } from "bun:test";
import { must } from "../../../lib/assert.ts";
import { silentLog } from "../../../lib/log.ts";
import { text, TestCluster, until } from "../testing/kit.ts";

const stallMs = 100;

test.each(["disk", "quorum", "applying"] as const)("a stalled write has the phase %s", async (phase) => {
  // The members share one clock, and so one monitor: only the leader may run.
  await using cluster = new TestCluster(phase === "quorum" ? 2 : 1);
  const leader = await cluster.start();
  await cluster.settled(leader.propose(text("before")));
  for (const { node } of cluster.others(leader)) await node?.close();
  const { clock } = cluster;
  const { store, machine } = cluster.member(leader);
  const disk = Promise.withResolvers<void>();
  const commit = store.commit.bind(store);
  if (phase === "disk") store.commit = (batch) => disk.promise.then(() => commit(batch));
  machine.isPaused = () => {
    if (phase === "applying") clock.spend(stallMs);
    return false;
  };

  const { load } = clock.slicer;
  load.configure(silentLog, stallMs);
  const trace = must(load.begin({ address: "", operation: "PUT", isClient: true, traceId: "" }), "it is on");
  void trace.step(() => leader.propose(text("stalled")), "commit").catch(() => undefined);
  trace.endStep();
  const endMs = clock.monotonicMs() + stallMs;
  await until(clock, () => clock.monotonicMs() >= endMs);
  trace.finish();
  disk.resolve();

  const { durationMs, phases } = must(load.slow.entries[0], "the write is slow");
  expect(phases[phase]).toBe(durationMs);
});
