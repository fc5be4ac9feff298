import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../test/support/seed.ts";
import { judgeCoordination, type CoordinationRecord, type Hold } from "../histories/coordination.ts";
import { frequentElections } from "./mutations.ts";
import { runClusterSeed } from "./run.ts";

const rareKinds = new Set(["deadLetters", "retries"]);

test("locks, queues and counters keep their guarantees under leader changes", () => {
  const totals = new Map<string, number>();
  runSeedsUntil(["activity of every kind"], (seed) => {
    const verdict = runClusterSeed(seed, { brief: true, hasCoordination: true, mutation: frequentElections });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    if (verdict.leaderCount < 2) return [];
    for (const [kind, count] of Object.entries(verdict.coordination))
      totals.set(kind, (totals.get(kind) ?? 0) + count);
    return [
      [...totals].every(([kind, count]) => count > (rareKinds.has(kind) ? 0 : 5)) && "activity of every kind",
    ];
  });
}, 600_000);

const first: Hold = {
  key: "k",
  session: "a",
  limit: 1,
  token: 10,
  from: 1,
  until: 3,
  isUninterrupted: true,
  waitedMs: 0,
};
const second: Hold = { ...first, session: "b", token: 20, from: 4, until: 5 };
const delivery = { key: "q/1", value: "v", ack: "true" } as const;
const arrivals = (a: number[], b: number[]) =>
  new Map([
    ["a", new Set(a)],
    ["b", new Set(b)],
  ]);
const good: CoordinationRecord = {
  holds: [first, second],
  arrivals: arrivals([5], [6]),
  pushes: ["q/1"],
  deliveries: [delivery],
  sums: [1, undefined],
  finalSum: 2,
  jobs: { pushes: [], attempts: [], retries: [], unansweredClaims: 0, deadLetters: [] },
};

test.each<[string, Partial<CoordinationRecord>]>([
  ["", {}],
  ["exclusion", { holds: [first, { ...second, limit: Infinity, from: 2 }] }],
  ["tokens", { holds: [first, { ...second, token: 10 }] }],
  ["order", { arrivals: arrivals([6], [5]) }],
  ["place", { arrivals: arrivals([5], [6, 7]) }],
  ["duplicate", { deliveries: [delivery, { ...delivery, key: "q/2", ack: "unsent" }] }],
  ["acknowledgement", { deliveries: [delivery, delivery] }],
  ["claim", { deliveries: [delivery, { ...delivery, ack: "false" }] }],
  ["loss", { deliveries: [{ ...delivery, ack: "unsent" }] }],
  ["sequence", { pushes: ["q/1", "q/1"] }],
  ["counter", { sums: [1, 1] }],
  ["sum", { finalSum: 0 }],
  ["sum", { finalSum: 3 }],
  ["neither", { jobs: { ...good.jobs, pushes: [{ value: "v", keys: ["j/1"] }] } }],
])("the checker reports %p", (kind, change) => {
  expect(
    judgeCoordination({ ...good, ...change })
      .violations.map((text) => text.split(":")[0])
      .join(),
  ).toBe(kind);
});
