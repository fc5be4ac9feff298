/**
 * Differential test of cluster peering between Proconsul and Consul:
 *
 *     npx bun tools/compare/peering/main.ts --peer PROGRAM [--steps 5] [--only ours,ours/theirs,theirs] [--keep FILE]
 *
 * Two Consul clusters run all steps first, as the baseline. Every other pair must converge to the same responses. Each
 * cluster has two servers; the first is the initial leader. `--keep` caches the baseline in a file. Exits 1 on a
 * difference.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { PeerCluster, type Side } from "./cluster.ts";
import { steps, type Pair, type Step } from "./steps.ts";
import { normalize, viewOf, type View } from "./view.ts";

const { values: given } = parseArgs({
  options: {
    peer: { type: "string", default: "consul" },
    steps: { type: "string", default: String(steps.length) },
    only: { type: "string", default: "" },
    keep: { type: "string", default: "" },
  },
});
const paths: Readonly<Record<Side, string>> = {
  theirs: given.peer,
  ours: join(import.meta.dirname, "../../../bin/proconsul"),
};
const taken = steps.slice(0, Number(given.steps));
/** Consecutive identical views needed for a stable baseline. */
const sameTimes = 4;
/** Timeout of a step. Longer if it breaks the peering stream, which reconnects with backoff. */
const settledMs = { normal: 25_000, reconnecting: 120_000 };

type Servers = readonly [Side, Side];
const reference: Servers = ["theirs", "theirs"];
const pairs: readonly (readonly [east: Servers, west: Servers])[] = [
  [
    ["ours", "ours"],
    ["ours", "ours"],
  ],
  [["ours", "ours"], reference],
  [reference, ["ours", "ours"]],
  [
    ["ours", "theirs"],
    ["theirs", "ours"],
  ],
];

interface Seen {
  readonly answer: string;
  readonly view: View;
}

async function inspect({ east, west }: Pair): Promise<View> {
  const views = await Promise.all([viewOf(east, west.name), viewOf(west, east.name)]);
  return new Map(views.flatMap((view) => [...view]));
}

/** Polls until `predicate` holds or the step times out. Returns the last view. */
async function inspectAfter({ breaks }: Step, pair: Pair, predicate: (view: View) => boolean): Promise<View> {
  const deadlineMs = performance.now() + (breaks ? settledMs.reconnecting : settledMs.normal);
  for (;;) {
    const view = await inspect(pair);
    if (predicate(view) || performance.now() > deadlineMs) return view;
    await Bun.sleep(300);
  }
}

/** Returns the baseline view once the step's conditions hold and it is stable. Empty if they never hold. */
async function settle(pair: Pair, step: Step): Promise<View> {
  const { name, shows } = step;
  let before: View = new Map();
  let same = 0;
  let moved: readonly string[] = [];
  const view = await inspectAfter(step, pair, (seen) => {
    const moving = unlike(seen, before);
    if (moving.length > 0)
      moved = moving.map((key) => `${key}\n    ${before.get(key)}\n    ${seen.get(key)}`);
    same = shows.every((holds) => holds(seen)) && moving.length === 0 ? same + 1 : 0;
    before = seen;
    return same === sameTimes;
  });
  if (same === sameTimes) return view;
  const missing = shows.flatMap((holds, at) => (holds(view) ? [] : [at + 1]));
  if (missing.length > 0) {
    console.log(`  Consul never shows what must follow "${name}": sign ${missing.join(", ")}`);
    return new Map();
  }
  console.log(`  Consul does not come to rest after "${name}":\n  ${moved.join("\n  ")}`);
  return view;
}

/** Returns the differences from the baseline or, for a step that Consul itself fails, the unmet conditions. */
function faults({ shows }: Step, expected: View, seen: View): readonly string[] {
  if (expected.size > 0) return unlike(expected, seen);
  return shows.flatMap((holds, at) => (holds(seen) ? [] : [`sign ${at + 1}`]));
}

/** Returns the keys whose responses differ. */
function unlike(expected: View, seen: View): readonly string[] {
  return [...expected.keys()].filter((key) => seen.get(key) !== expected.get(key));
}

/** Runs all steps. Without `expected`, records the baseline. */
async function play([east, west]: readonly [Servers, Servers], expected?: readonly Seen[]): Promise<Seen[]> {
  const start = (name: string, datacenter: string, [first, second]: Servers): Promise<PeerCluster> =>
    PeerCluster.start({ name, datacenter }, [paths[first], paths[second]]);
  await using eastern = await start("east", "dc1", east);
  await using western = await start("west", "dc2", west);
  const pair = { east: eastern, west: western };
  const seen: Seen[] = [];
  for (const [at, step] of taken.entries()) {
    const startedMs = performance.now();
    let response: string;
    try {
      response = normalize((await step.do(pair)) ?? "");
    } catch (error) {
      response = `failed: ${normalize(String(error))}`;
      console.log(`  ${step.name} ${response}`);
    }
    // A step that fails in the baseline is not required while Consul is the leader.
    const isExcused = expected?.[at]?.view.size === 0 && (await eastern.leader()) === paths.theirs;
    const wanted = isExcused ? undefined : expected?.[at];
    const view =
      wanted === undefined
        ? await settle(pair, step)
        : await inspectAfter(step, pair, (found) => faults(step, wanted.view, found).length === 0);
    seen.push({ answer: response, view });
    const differing = wanted === undefined ? [] : faults(step, wanted.view, view);
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    const leaders = await Promise.all([eastern.leader(), western.leader()]);
    const led = leaders.map((path) => (path === paths.ours ? "ours" : "theirs")).join("/");
    const result = differing.length === 0 ? "fine" : `${differing.length} differ`;
    console.log(`  ${step.name}: ${result}, ${seconds} s, led by ${led}`);
    if (wanted === undefined) continue;
    if (wanted.answer !== response) show("the answer", wanted.answer, response);
    for (const key of differing) show(key, wanted.view.get(key) ?? "", view.get(key) ?? "");
  }
  return seen;
}

let differences = 0;
const shownMax = 700;

/** Prints two strings, starting shortly before their first difference. */
function show(what: string, expected: string, found: string): void {
  differences += 1;
  let at = 0;
  while (at < expected.length && expected[at] === found[at]) at += 1;
  const from = Math.max(0, at - 60);
  console.log(`    ${what}`);
  console.log(`      expected ${from > 0 ? "…" : ""}${expected.slice(from, from + shownMax)}`);
  console.log(`      got      ${from > 0 ? "…" : ""}${found.slice(from, from + shownMax)}`);
}

const titleOf = ([east, west]: readonly [Servers, Servers]): string => `${east.join()}/${west.join()}`;

/** Returns the baseline, from the cache file if present. */
async function loadBaseline(): Promise<readonly Seen[]> {
  type Recording = readonly {
    readonly answer: string;
    readonly view: readonly (readonly [string, string])[];
  }[];
  if (given.keep !== "" && existsSync(given.keep)) {
    const retained = JSON.parse(readFileSync(given.keep, "utf8")) as Recording;
    return retained.map(({ answer: response, view }) => ({ answer: response, view: new Map(view) }));
  }
  console.log(`${titleOf([reference, reference])}, which the others must be like`);
  const seen = await play([reference, reference]);
  const retained: Recording = seen.map(({ answer: response, view }) => ({
    answer: response,
    view: [...view],
  }));
  if (given.keep !== "") writeFileSync(given.keep, JSON.stringify(retained, null, 1));
  return seen;
}

const expected = await loadBaseline();
for (const pair of pairs) {
  if (given.only !== "" && given.only !== titleOf(pair)) continue;
  console.log(titleOf(pair));
  await play(pair, expected);
}
process.exitCode = differences > 0 ? 1 : 0;
