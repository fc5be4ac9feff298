/** Runs the snapshot agent, once or as a daemon, and cleans up after it. */
import { pause } from "../../lib/async/pause.ts";
import { Daemon } from "./daemon.ts";
import { attempt, type AgentDeps } from "./deps.ts";
import { Registration } from "./registration.ts";
import { Rounds } from "./rounds.ts";

/** Time from an interrupt to the exit, if the agent does not answer. */
const cleanupMsMax = 10_000;

/** `instanceId` distinguishes the services of several instances on one node. Returns the exit code. */
export async function runSnapshotAgent(deps: AgentDeps, instanceId: string): Promise<number> {
  const { clock, log, stop } = deps;
  log.info("Snapshot agent running");
  const done = new AbortController();
  const overdue = async (): Promise<number> => {
    await new Promise((resolve) => stop.addEventListener("abort", resolve, { once: true }));
    await pause(clock, cleanupMsMax, done.signal);
    return 1;
  };
  try {
    return await Promise.race([
      deps.config.snapshot.interval === 0 ? runOnce(deps) : runDaemon(deps, instanceId),
      overdue(),
    ]);
  } finally {
    done.abort();
  }
}

async function runOnce(deps: AgentDeps): Promise<number> {
  const { problems } = await new Rounds(deps).run();
  await attempt(deps.login.end());
  return problems.length === 0 ? 0 : 1;
}

async function runDaemon(deps: AgentDeps, instanceId: string): Promise<number> {
  const registration = new Registration(deps, `${deps.config.snapshot.service}:${instanceId}`);
  await Promise.all([registration.keepAlive(), new Daemon(deps, registration).run()]);
  await attempt(registration.deregister());
  await attempt(deps.login.end());
  deps.log.info("Snapshot agent stopped");
  return 0;
}
