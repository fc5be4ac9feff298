/** Operator procedures as faults: a careless rolling restart, and a recovery from quorum loss. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { toDataReport } from "../../src/cli/recovery/report.ts";
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { runCommand } from "../harness/cluster.ts";
import { program } from "../harness/program.ts";
import type { Servers } from "./servers.ts";

/**
 * Sends SIGTERM to all servers but one at once, and restarts each as soon as it has exited. Throws if a majority is
 * down, or if a server never stops.
 */
export async function rollingRestart(servers: Servers, rng: Rng): Promise<void> {
  await allVoting(servers);
  const spared = 1 + rng.below(servers.count);
  const victims = servers.numbers().filter((one) => one !== spared);
  const downMs = rng.below(3_000);
  await Promise.all(
    victims.map(async (victim) => {
      servers.signal(victim, "SIGTERM");
      await until(`server ${victim} to stop`, () => !servers.isRunning(victim), {
        explain: () => servers.output(),
      });
      const running = servers.numbers().filter((one) => servers.isRunning(one));
      if (2 * running.length <= servers.count)
        throw new Error(`the stop of server ${victim} cost the quorum\n${servers.output()}`);
      await Bun.sleep(downMs);
      servers.start(victim);
    }),
  );
}

/**
 * Kills the servers one after another, so that their logs differ, and recovers from the newest log and at most one
 * other. No acknowledged write may then be lost, which the history check verifies.
 */
export async function forcedRecovery(servers: Servers, rng: Rng): Promise<void> {
  await allVoting(servers);
  const first = rng.below(servers.count);
  for (const offset of servers.numbers()) {
    await servers.kill(1 + ((first + offset) % servers.count));
    await Bun.sleep(rng.below(300));
  }
  const reports = await Promise.all(
    servers.numbers().map(async (number) => ({
      number,
      ...toDataReport(JSON.parse(await recover("inspect", "-format=json", servers.dataDir(number)))),
    })),
  );
  reports.sort((a, b) => b.LastTerm - a.LastTerm || b.LastIndex - a.LastIndex);
  const survivors = [...reports.splice(0, 1), ...reports.splice(-1, rng.below(2))].map(
    ({ number }) => number,
  );
  const directories = survivors.map((number) => servers.dataDir(number));
  const plan = join(must(directories[0], "a server survives"), "plan.json");
  writeFileSync(
    plan,
    await recover("plan", "-format=json", ...reports.map(({ ID }) => `-lost=${ID}`), ...directories),
  );
  for (const directory of directories) await recover("apply", "-yes", `-plan=${plan}`, directory);
  for (const number of survivors) servers.start(number);
  await until("a leader", () => servers.leader(), { explain: () => servers.output() });
  for (const { number } of reports) {
    servers.start(number);
    await until(`lost server ${number} to exit`, () => !servers.isRunning(number), {
      explain: () => servers.output(),
    });
    rmSync(join(servers.dataDir(number), "raft"), { recursive: true });
    servers.start(number);
  }
  await allVoting(servers);
}

async function allVoting(servers: Servers): Promise<void> {
  const isHealthy = async (): Promise<boolean> => {
    const response = await fetch(`http://${servers.network.address(1)}:8500/v1/agent/diagnose`);
    const { Status, Voters } = (await response.json()) as {
      readonly Status: string;
      readonly Voters: readonly string[];
    };
    return Status === "passing" && Voters.length === servers.count;
  };
  await until("all servers to be healthy voters", isHealthy, { explain: () => servers.output() });
}

async function recover(...words: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(program, ["operator", "recover", ...words]);
  if (code !== 0) throw new Error(`operator recover ${words.join(" ")}: ${stderr}`);
  return stdout;
}
