/**
 * Runs one seed of a damped TTL check that flaps in bursts, on an agent with lagging and failing servers.
 *
 * The agent never reports better than the last result, and no hold outlasts `MaxHold` or deregisters the service. Once
 * the results are steady, the catalog has the last one without a note.
 */
import { splitHoldNotice } from "../../src/domain/hold-notice.ts";
import { silentLog } from "../../src/lib/log.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { checkStatuses } from "../../src/wire/definitions/check-rules.ts";
import { Scheduler } from "../cluster/scheduler.ts";
import { drawWallClockPlan, WallClock } from "../cluster/wall-clock.ts";
import { Violation } from "../raft/checkers.ts";
import { SimDisk } from "./disk.ts";
import { drawPlan, pick } from "./plan.ts";
import { createProcess } from "./process.ts";
import { SimServers } from "./servers.ts";

const maxHoldMs = 6_000;
const resultCount = 120;
/** Long enough for a hold and the retry of a failed sync. */
const settleMs = 40_000;
const Damping = { HalfLife: "2s", MaxHold: `${maxHoldMs}ms` };
const Check = { CheckID: "c", TTL: "1h", DeregisterCriticalServiceAfter: "4s", Damping };

/** Returns the number of holds. Throws `Violation`. */
export function runDampingSeed(seed: number): number {
  const rng = seededRng(seed);
  const plan = {
    ...drawPlan(rng.fork("plan")),
    diskErrorPercent: 0,
    syncIntervalMs: pick(rng, [400, 60_000]),
  };
  const scheduler = new Scheduler();
  const servers = new SimServers(scheduler, rng.fork("servers"), plan);
  const wall = new WallClock({
    scheduler,
    plan: drawWallClockPlan(rng.fork("wall clocks")),
    rng: rng.fork("wall clock"),
    log: () => undefined,
  });
  const clock = scheduler.clockOf({ isOver: false, stalledUntilMs: 0 }, { rate: 1_000, offsetMs: 0, wall });
  const holdStartsMs: number[] = [];
  const warn = (line: string): void => void (line.includes("flapping") && holdStartsMs.push(scheduler.nowMs));
  const deps = {
    plan,
    clock,
    rng: rng.fork("process"),
    log: { ...silentLog, warn },
    rpc: servers.connect(clock),
  };
  const files = new SimDisk(rng.fork("disk"), plan).open(clock);
  const config = { services: [], checks: [] };
  const { agent, send } = createProcess({ ...deps, updates: deps.rpc, files, config });
  const act = (ms: number, action: () => Promise<unknown>): void => {
    scheduler.after(0, undefined, () => void action());
    scheduler.run(scheduler.nowMs + ms);
  };
  const put = (path: string, body: object) => () =>
    send({ path, body, writes: {} }, "", new AbortController().signal);
  act(1_000, () => agent.start());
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
  servers.isHealthy = true;
  act(settleMs, put("check/update/c", { Status: "passing", Output: "own" }));
  const stored = servers.leader.checks.get("c");
  if (stored?.Status !== "passing" || stored.Output !== "own")
    throw new Violation(`the catalog ends with ${JSON.stringify(stored)}`);
  return holdStartsMs.length;
}
