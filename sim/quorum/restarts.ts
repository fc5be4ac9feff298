/**
 * Rolling restarts by a careless orchestrator, which signals several servers at once and continues as soon as the
 * previous ones run again. No stop may cost the quorum, and none may block beyond its timeout.
 */
import { must } from "../../src/lib/assert.ts";
import type { StopVerdict } from "../../src/wire/structs/quorum.ts";
import { leaderOf } from "../cluster/convergence.ts";
import type { SimHost } from "../cluster/host.ts";
import { Violation } from "../raft/violation.ts";
import { healMsMax, type QuorumWorld } from "./world.ts";

const batchCount = 3;
/** The longest lets autopilot remove the server meanwhile. */
const downtimesMs = [100, 2_000, 25_000];
/** Two rounds of the interlock with silent servers, on a slow clock. */
const slackMs = 9_000;
const detectionMs = 20_000;

/** With `isUnguarded`, the servers stop without asking, which must fail. */
export function playRestarts(world: QuorumWorld, isUnguarded = false): void {
  world.converge();
  const stopping = new Set<SimHost>();
  const restart = async (host: SimHost): Promise<void> => {
    const agent = must(host.agent, "a signalled server is running");
    const verdict = await agent.quorum.requestStop({
      kind: "signal",
      leaves: false,
      waitMs: isUnguarded ? 0 : healMsMax,
    });
    stopping.add(host);
    const problem = verdict.MayStop ? quorumProblem(world, stopping) : "timed out";
    if (problem !== undefined)
      world.fail(new Violation(`the stop of ${host.name} ${problem}; verdict: ${verdict.Reason}`));
    await agent.stop();
    host.crash(world.rng.chance(1, 2));
    await new Promise<void>((resolve) => {
      world.scheduler.after(downtimesMs[world.rng.below(downtimesMs.length)] ?? 0, undefined, resolve);
    });
    host.start();
    stopping.delete(host);
  };
  for (let batch = 0; batch < batchCount; batch += 1) {
    const hosts = world.some(1 + world.rng.below(world.hosts.length - 1));
    world.complete(hosts.length * healMsMax, () => Promise.all(hosts.map(restart)));
    world.wait(slackMs, () => world.hosts.find(({ core }) => core === undefined)?.name);
  }
  world.converge();
  checkBoundedWaits(world);
}

/** Judges by the servers' true states: the voters that stay must be a quorum, and must be in the leader's term. */
function quorumProblem({ hosts }: QuorumWorld, stopping: ReadonlySet<SimHost>): string | undefined {
  const running = hosts.flatMap(({ core }) => core?.consensus?.status() ?? []);
  const [newest] = running.toSorted((a, b) => b.configurationIndex - a.configurationIndex);
  const voters = hosts.filter((host) => newest?.servers.some(({ id, voter }) => voter && id === host.id));
  const staying = voters.filter(
    (host) => !stopping.has(host) && host.core?.consensus?.status().lastContactMs !== undefined,
  );
  return 2 * staying.length > voters.length
    ? undefined
    : `leaves ${staying.length} of ${voters.length} voters`;
}

function checkBoundedWaits(world: QuorumWorld): void {
  const send = (hosts: readonly SimHost[], waitMs: number, timeoutMs: number): StopVerdict[] =>
    world.complete(timeoutMs, () =>
      Promise.all(
        hosts.map(({ core }) =>
          must(core, "it runs").quorum.requestStop({ kind: "signal", leaves: false, waitMs }),
        ),
      ),
    );
  // Lose as many followers as the cluster tolerates. The next stop must wait, but not beyond its timeout.
  const leader = must(leaderOf(world.hosts), "a converged cluster has a leader");
  const followers = world.hosts.filter((host) => host !== leader);
  for (const host of followers.splice(0, Math.floor(followers.length / 2)))
    host.crash(world.rng.chance(1, 2));
  const [verdict] = send([leader], 2_000, 2_000 + slackMs);
  if (verdict?.MayStop === true && leader.core?.consensus?.status().servers.length === world.hosts.length)
    throw new Violation(`${leader.name} may stop without a spare voter: ${verdict.Reason}`);
  // With the leader's signal, these make a shutdown of the whole cluster, which waits only for failure detection.
  send(followers, healMsMax, detectionMs + slackMs);
}
