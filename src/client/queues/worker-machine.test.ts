import { expect, test } from "bun:test";
import { seededRng } from "../../lib/rng.ts";
import {
  advancePauseMs,
  claimsMax,
  patienceMs,
  WorkerMachine,
  type JobEnd,
  type WorkerEvent,
} from "./worker-machine.ts";

const slot = 0;
const [succeeded, interrupted] = [{ kind: "succeeded" }, { kind: "interrupted" }] as const;
const failed = { kind: "failed", reason: "broken" } as const;
const halt = { kind: "halt" } as const;
const [lost, overdue] = [
  { kind: "lost", slot },
  { kind: "overdue", slot },
] as const;

function running(): WorkerMachine {
  const machine = new WorkerMachine(1);
  machine.handle({ kind: "start" }, 0);
  machine.handle({ kind: "claimed", slot }, 0);
  return machine;
}

test.each<[WorkerEvent[], JobEnd, string]>([
  [[], succeeded, "advance"],
  [[{ kind: "stop" }], succeeded, "ack"],
  [[], failed, "fail"],
  [[{ kind: "stop" }], failed, "fail"],
  [[{ kind: "stop" }], interrupted, "give-back"],
  [[lost], succeeded, "ack"],
  [[lost], failed, "abandon"],
  [[lost], interrupted, "abandon"],
  [[overdue], succeeded, "overdue"],
  [[overdue, halt, lost], failed, "overdue"],
  [[halt], succeeded, "give-back"],
  [[lost, halt, overdue], failed, "give-back"],
])("after %j, a job that ends as %j is reported as %s", (events, end, kind) => {
  const machine = running();
  for (const event of events) machine.handle(event, 0);
  expect(machine.handle({ kind: "ended", slot, end }, 0)).toMatchObject([
    { kind: "report", report: { kind } },
  ]);
});

test("repeats a report through any outage, and after a stop for a limited time", () => {
  const machine = running();
  machine.handle({ kind: "ended", slot, end: succeeded }, 0);
  const outage = (nowMs: number) => machine.handle({ kind: "outage", slot }, nowMs).map(({ kind }) => kind);
  expect(outage(1e9)).toEqual(["report"]);
  machine.handle({ kind: "stop" }, 1e9);
  expect(outage(1e9 + patienceMs.stopping - 1)).toEqual(["report"]);
  expect(outage(1e9 + patienceMs.stopping)).toEqual(["unconfirmed", "finish"]);
});

const ended = { kind: "ended", slot, end: succeeded } as const;
const stop = { kind: "stop" } as const;

test.each<[WorkerEvent[], "claimed" | "empty" | "unknown", object]>([
  [[], "claimed", { kind: "run" }],
  [[], "empty", { kind: "claim", waits: true }],
  [[], "unknown", { kind: "claim", slot }],
  [[stop], "claimed", { report: { kind: "give-back" } }],
  [[halt], "claimed", { report: { kind: "give-back" } }],
  [[stop], "unknown", { kind: "finish" }],
  [[{ kind: "outage", slot }, stop], "unknown", { kind: "recover" }],
])("after %j, an advance whose claim is %s leads to %j", (events, next, effect) => {
  const machine = running();
  for (const event of [ended, ...events]) machine.handle(event, 0);
  expect(machine.handle({ kind: "reported", slot, isAccepted: true, next }, 0)).toMatchObject([effect]);
});

test.each([
  [advancePauseMs - 1, "ack"],
  [advancePauseMs, "advance"],
])("%d ms after an advance that did not claim, a success is reported as %s", (nowMs, kind) => {
  const machine = running();
  machine.handle(ended, 0);
  machine.handle({ kind: "reported", slot, isAccepted: true, next: "unknown" }, 0);
  machine.handle({ kind: "claimed", slot }, 0);
  expect(machine.handle(ended, nowMs)).toMatchObject([{ report: { kind } }]);
});

/** Lists the events that may follow an effect. */
function answersTo(effect: string, at: number, isAccepted: boolean): readonly WorkerEvent[] {
  if (effect === "run") {
    return [succeeded, failed, interrupted].map((end) => ({ kind: "ended", slot: at, end }));
  }
  const outage = { kind: "outage", slot: at } as const;
  const reported = { kind: "reported", slot: at, isAccepted } as const;
  if (effect === "advance" && isAccepted) {
    return [
      outage,
      ...(["claimed", "claimed", "empty", "unknown"] as const).map((next) => ({ ...reported, next })),
    ];
  }
  if (effect === "report" || effect === "advance") return [outage, reported];
  return (["claimed", "claimed", "claimed", "empty", "outage"] as const).map((kind) => ({ kind, slot: at }));
}

test("reports each claimed item once, bounds its claims and finishes after a stop, in any order of events", () => {
  for (let seed = 1; seed <= 300; seed += 1) {
    const random = seededRng(seed);
    const pick = <T>(all: readonly T[]): T => all[random.below(all.length)]!;
    const concurrency = pick([1, 3, 50]);
    const machine = new WorkerMachine(concurrency);
    const open = new Map<number, string>();
    const counts = { claimed: 0, unknown: 0, reported: 0, finished: 0 };
    const send = (event: WorkerEvent, nowMs: number): void => {
      for (const effect of machine.handle(event, nowMs)) {
        if (effect.kind === "finish") counts.finished += 1;
        if (effect.kind === "report" && effect.failures === 0) counts.reported += 1;
        if (effect.kind === "claim") expect(machine.phase).toBe("working");
        if (!("slot" in effect) || effect.kind === "abort" || effect.kind === "unconfirmed") continue;
        expect([open.has(effect.slot), effect.slot < concurrency]).toEqual([false, true]);
        open.set(effect.slot, effect.kind === "claim" && effect.waits ? "wait" : effect.kind);
        if (effect.kind !== "report" || effect.report.kind !== "advance") continue;
        if (effect.failures === 0) expect(machine.phase).toBe("working");
        open.set(effect.slot, "advance");
      }
    };
    send({ kind: "start" }, 0);
    for (let step = 1; counts.finished === 0; step += 1) {
      const kinds = [...open.values()];
      expect(kinds.filter((kind) => kind === "wait").length).toBeLessThanOrEqual(1);
      expect(kinds.filter((kind) => kind === "wait" || kind === "claim").length).toBeLessThanOrEqual(
        claimsMax + counts.unknown,
      );
      expect(step).toBeLessThan(1_000);
      const [at, kind] = pick([...open]);
      if (step === 60 || step === 70) send({ kind: pick(["stop", "halt"]) }, step * 1_000);
      send({ kind: pick(["lost", "overdue"]), slot: random.below(concurrency * 4) }, step * 1_000);
      open.delete(at);
      const answer = pick(answersTo(kind, at, step % 5 > 0));
      const outcome = answer.kind === "reported" ? answer.next : answer.kind;
      if (outcome === "claimed" || outcome === "unknown") counts[outcome] += 1;
      send(answer, step * 1_000);
    }
    expect([counts.reported, counts.finished, open.size]).toEqual([counts.claimed, 1, 0]);
  }
});
