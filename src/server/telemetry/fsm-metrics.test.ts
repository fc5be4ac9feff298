import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { StateMachine } from "../../ports/consensus.ts";
import { labelledMetrics, noMetrics } from "../../lib/metrics.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { instrumentFsm } from "./fsm-metrics.ts";
import { wholeLoader } from "../../ports/testing/whole-loader.ts";

test("commands are timed by their kind, and by operation where it is known", () => {
  const seen: string[] = [];
  const metrics = labelledMetrics(
    {
      ...noMetrics,
      gauge: (name) => void seen.push(name),
      timer: (name, _ms, labels = []) =>
        void seen.push([name, ...labels.map(({ value }) => value)].join(" ")),
    },
    [{ name: "dc", value: "dc1" }],
  );
  const machine: StateMachine = {
    apply: (index) => index * 2,
    decode: () => undefined,
    snapshot: () => [],
    load: () =>
      wholeLoader(function* () {
        yield;
        return () => undefined;
      }),
  };
  const measured = instrumentFsm(machine, { clock: new ManualClock(), metrics });
  expect(measured.apply(3, Uint8Array.of(2), { Op: "set" })).toBe(6);
  measured.apply(4, Uint8Array.of(0x80 | 6));
  measured.apply(5, Uint8Array.of(99), null);
  measured.apply(6, Uint8Array.of(20));
  completeWork(measured.load().end()).install();
  expect(seen).toEqual([
    "raft.fsm.apply dc1",
    "fsm.kvs dc1 set",
    "raft.fsm.apply dc1",
    "fsm.coordinate.batch-update dc1",
    "raft.fsm.apply dc1",
    "raft.fsm.apply dc1",
    "fsm.acl.policy dc1 delete",
    "raft.fsm.restore dc1",
    "raft.fsm.lastRestoreDuration",
  ]);
});
