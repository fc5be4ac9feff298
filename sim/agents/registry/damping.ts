/**
 * Runs one seed of a damped TTL check that flaps in bursts, on an agent with lagging and failing servers.
 *
 * The agent never reports better than the last result, and no hold outlasts `MaxHold` or deregisters the service. Once
 * the results are steady, the catalog has the last one without a note.
 */
import { splitHoldNotice } from "../../../src/domain/hold-notice.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import { checkStatuses } from "../../../src/wire/definitions/check-rules.ts";
import { drawWallClockPlan } from "../../cluster/wall-clock.ts";
import { Violation } from "../../raft/violation.ts";
import { must } from "../../../src/lib/assert.ts";
import { getCheck } from "../../../src/state/catalog/tables.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { pick, verdictOf, type RunOptions, type Verdict } from "../scenario.ts";
import { agentOf, prepareClient } from "./client.ts";
import { FaultyLink } from "./link.ts";
import { drawPlan } from "./plan.ts";

const maxHoldMs = 6_000;
const resultCount = 120;
/** Long enough for a hold and the retry of a failed sync. */
const settleMs = 40_000;
const Damping = { HalfLife: "2s", MaxHold: `${maxHoldMs}ms` };
const Check = { CheckID: "c", TTL: "1h", DeregisterCriticalServiceAfter: "4s", Damping };

export function runDampingSeed(seed: number, { log }: RunOptions = {}): Verdict {
  const wallClocks = drawWallClockPlan(seededRng(seed).fork("wall clocks"));
  const cluster = new SimCluster({ seed, plan: { wallClocks }, log });
  const holdStartsMs: number[] = [];
  return verdictOf(seed, {
    run: () => flap(cluster, holdStartsMs),
    counts: () => ({ holds: holdStartsMs.length }),
  });
}

function flap(cluster: SimCluster, holdStartsMs: number[]): void {
  const { rng, scheduler, client } = cluster;
  const plan = {
    ...drawPlan(rng.fork("plan")),
    diskErrorPercent: 0,
    syncIntervalMs: pick(rng, [400, 60_000]),
  };
  const link = new FaultyLink(cluster, plan);
  client.setup = {
    ...prepareClient(cluster, plan, link),
    onLog: ({ level, message }) => {
      if (level === "warn" && message.includes("flapping")) holdStartsMs.push(scheduler.nowMs);
    },
  };
  const agent = agentOf(cluster.start());
  const act = (ms: number, action: () => Promise<unknown>): void => {
    cluster.spawn(action);
    cluster.pass(ms);
  };
  const put = (path: string, body: object) => () => http(client, `PUT /v1/agent/${path}`, { body });
  act(1_000, put("service/register", { Name: "web", Check }));
  let Status = "critical";
  for (let at = 0; at < resultCount; at += 1) {
    // Two critical results never follow each other, so the service is never due for deregistration.
    Status = pick(rng, Status === "critical" ? ["passing", "warning"] : checkStatuses);
    act(1 + rng.below(pick(rng, [200, 200, 3_000])), put("check/update/c", { Status, Output: "own" }));
    const shown = agent.state.check("c");
    if (shown === undefined) throw new Violation("a hold has deregistered the service");
    const excess = checkStatuses.indexOf(shown.Status) - checkStatuses.indexOf(Status);
    const isInHold = scheduler.nowMs <= (holdStartsMs.at(-1) ?? -Infinity) + maxHoldMs;
    if (excess < 0 || (excess > 0 && (!isInHold || splitHoldNotice(shown.Output).notice === undefined)))
      throw new Violation(`the result is ${Status}, but the check is ${shown.Status}: ${shown.Output}`);
  }
  link.isHealthy = true;
  act(settleMs, put("check/update/c", { Status: "passing", Output: "own" }));
  const stored = getCheck(must(cluster.leader.store, "the leader runs"), client.name, "c");
  if (stored?.Status !== "passing" || stored.Output !== "own")
    throw new Violation(`the catalog ends with ${JSON.stringify(stored)}`);
}
