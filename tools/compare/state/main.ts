/**
 * Sends seeded random writes to a cluster, and checks that the same log gives the same state:
 *
 *     npx bun tools/compare/state/main.ts [--requests N] [--seed N] [--peer PROGRAM [--leader ours|theirs]]
 *
 * It compares the whole state between leader and follower, after kill -9, and after a restored snapshot. With `--peer`
 * one of the two servers is Consul, and each program leads once. `--round N` sets the writes between comparisons,
 * `--parallel N` those in flight at once, `--trace FILE` records every write with its answer,
 * `--trial N` restarts or restores after every Nth round, and `--port N` is the first of 14 ports.
 * Exits 1 if there is a difference that `expected.ts` does not explain.
 */
import { appendFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { program } from "../../harness/program.ts";
import { runDifferential } from "./run.ts";

const { values: given } = parseArgs({
  options: {
    peer: { type: "string" },
    leader: { type: "string" },
    requests: { type: "string", default: "10000" },
    round: { type: "string", default: "500" },
    parallel: { type: "string", default: "1" },
    trial: { type: "string", default: "4" },
    seed: { type: "string", default: "1" },
    port: { type: "string" },
    trace: { type: "string" },
  },
});
const ours = { name: "ours", path: program, isConsul: false };
const theirs = { name: "theirs", path: given.peer ?? "", isConsul: true };
const pairs =
  given.peer === undefined
    ? [[ours, ours] as const]
    : ([
        [theirs, ours],
        [ours, theirs],
      ] as const);
const chosen = pairs.filter(([leader]) => (given.leader ?? leader.name) === leader.name);
if (chosen.length === 0) throw new Error("--leader takes ours, or with --peer theirs");

for (const [leader, follower] of chosen) {
  const { requests, accepted, comparisons, differences } = await runDifferential({
    leader,
    follower,
    parallel: Number(given.parallel),
    roundsPerTrial: Number(given.trial),
    seed: Number(given.seed),
    requests: Number(given.requests),
    roundSize: Number(given.round),
    port: given.port === undefined ? undefined : Number(given.port),
    trace: (line) => given.trace !== undefined && appendFileSync(given.trace, `${line}\n`),
    report: (text) => console.log(text),
  });
  const counted = `${requests} requests, ${accepted} accepted, ${comparisons} comparisons, ${differences} differences`;
  console.log(`${leader.name} leads, ${follower.name} follows, --seed ${given.seed}: ${counted}`);
  if (differences > 0) process.exitCode = 1;
}
