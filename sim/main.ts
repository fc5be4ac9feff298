/**
 * Simulator entry point.
 * - `bun sim/main.ts [--seed N] [--count K]` runs K Raft seeds starting at N.
 * - `bun sim/main.ts gossip …` runs a gossip pool (gossip/main.ts).
 * - `bun sim/main.ts cluster …` runs whole clusters with clients (cluster/main.ts).
 * - `bun sim/main.ts federation …` freezes servers of several datacenters (cluster/federation/main.ts).
 * - `bun sim/main.ts identity …` tests the cluster ID (cluster/identity/main.ts).
 * - `bun sim/main.ts mirrors …` runs a chain of mirrors under faults (cluster/mirrors/main.ts).
 * - `bun sim/main.ts recoveries …` interrupts and chains restores and other recoveries (cluster/recoveries/main.ts).
 * - `bun sim/main.ts quorum …` runs rolling restarts and recoveries (quorum/main.ts).
 * - `bun sim/main.ts agents …`, `registry …`, `load …`, `objects …` and `patches …` run whole agents (agents/main.ts).
 * - `bun sim/main.ts containment …` checks that one sick machine harms no other (agents/containment/main.ts).
 * - `bun sim/main.ts rollouts …` runs roll-outs to many sites (rollouts/main.ts).
 *
 * A failing seed is rerun with its event log printed, and the exit code is 1.
 */
import { parseArgs } from "node:util";
import { runContainment } from "./agents/containment/main.ts";
import { runAgents } from "./agents/main.ts";
import { runFederation } from "./cluster/federation/main.ts";
import { runCluster } from "./cluster/main.ts";
import { runIdentity } from "./cluster/identity/main.ts";
import { runMirrors } from "./cluster/mirrors/main.ts";
import { runRecoveries } from "./cluster/recoveries/main.ts";
import { runGossip } from "./gossip/main.ts";
import { runQuorum } from "./quorum/main.ts";
import { runRaftSeed, type Verdict } from "./raft/run.ts";
import { runRollouts } from "./rollouts/main.ts";

const logLinesMax = 400;

function main(): number | Promise<number> {
  const [area, ...rest] = process.argv.slice(2);
  if (area === "gossip") return runGossip(rest);
  if (area === "cluster") return runCluster(rest);
  if (area === "federation") return runFederation(rest);
  if (area === "identity") return runIdentity(rest);
  if (area === "mirrors") return runMirrors(rest);
  if (area === "containment") return runContainment(rest);
  if (area === "recoveries") return runRecoveries(rest);
  if (area === "quorum") return runQuorum(rest);
  if (area === "rollouts") return runRollouts(rest);
  if (area !== undefined && ["agents", "registry", "load", "objects", "patches"].includes(area)) {
    return runAgents(area, rest);
  }
  const { values } = parseArgs({
    options: { seed: { type: "string", default: "1" }, count: { type: "string", default: "1000" } },
  });
  const first = Number(values.seed);
  const count = Number(values.count);
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error("usage: sim [--seed N] [--count K], whole numbers");
    return 2;
  }
  const startedMs = performance.now();
  const sum = { steps: 0, applied: 0, acknowledged: 0, reads: 0, leaders: 0, interruptions: 0, healMsMax: 0 };
  for (let seed = first; seed < first + count; seed += 1) {
    const verdict = runRaftSeed(seed);
    if (verdict.failure !== undefined) {
      explain(verdict);
      return 1;
    }
    sum.steps += verdict.stepCount;
    sum.applied += verdict.appliedCount;
    sum.acknowledged += verdict.acknowledgedCount;
    sum.reads += verdict.readCount;
    sum.leaders += verdict.leaderCount;
    sum.interruptions += verdict.events.filter((event) => event.includes(" after ")).length;
    sum.healMsMax = Math.max(sum.healMsMax, verdict.healMs);
  }
  const seconds = (performance.now() - startedMs) / 1000;
  console.log(
    `raft: ${count} seeds from ${first} passed in ${seconds.toFixed(1)} s (${((seconds * 1000) / count).toFixed(2)} ms each)`,
  );
  console.log(
    `  ${sum.steps} steps, ${sum.applied} entries applied, ${sum.acknowledged} acknowledged, ${sum.reads} reads proved, ` +
      `${sum.leaders} leaderships, ${sum.interruptions} interrupted recoveries, slowest recovery ${sum.healMsMax} ms`,
  );
  return 0;
}

function explain(verdict: Verdict): void {
  const lines: string[] = [];
  runRaftSeed(verdict.seed, { log: (line) => lines.push(line) });
  if (lines.length > logLinesMax) console.log(`… ${lines.length - logLinesMax} earlier lines left out`);
  for (const line of lines.slice(-logLinesMax)) console.log(line);
  console.log(`plan ${JSON.stringify(verdict.plan)}`);
  console.log(`FAILED seed ${verdict.seed}: ${verdict.failure}`);
  console.log(`again: bun sim/main.ts --seed ${verdict.seed} --count 1`);
}

process.exitCode = await main();
