/** Judges agents by their exits, their memory and their CPU time, which a busy machine does not change. */
import { readFileSync } from "node:fs";
import { messageOf } from "../../src/lib/errors.ts";
import type { ClusterAgent } from "../../tools/harness/cluster.ts";
import type { Site } from "./site.ts";

type Role = "server" | "client";

export interface Cost {
  /** The most CPU time that the main thread spent while a trivial request waited. */
  silentMs: number;
  cpuMs: number;
  /** The most resident memory. */
  peakMib: number;
}

export interface Outcome {
  readonly costs: Readonly<Record<Role, Cost>>;
  /** An exit, a failure of the work, or the cap at which it was abandoned. */
  readonly failure: string | undefined;
}

/** With the default timing, followers wait at least five seconds for the leader. */
export const bounds: Readonly<Cost> = { silentMs: 1_000, cpuMs: 30_000, peakMib: 1_024 };
/** The work is abandoned beyond these, to spare the host. */
const caps: Readonly<Cost> = { silentMs: 5_000, cpuMs: 60_000, peakMib: 2_048 };
/** Ends a row whose agents wait for ever, which costs nothing. */
const elapsedMsMax = 600_000;

const pollMs = 20;
const quietPollsMin = 3;
/** More than the probes and gossip take in one poll. */
const quietCpuMs = 4;
/** An agent that has spent this much may only rest between two builds of a large proxy. */
const largeBuildCpuMs = 300;
const restMs = 1_100;

export const exceeds = (costs: Outcome["costs"], limit: Cost): boolean =>
  Object.values(costs).some((cost) =>
    (["silentMs", "cpuMs", "peakMib"] as const).some((measure) => cost[measure] > limit[measure]),
  );

interface Usage {
  readonly cpuMs: number;
  readonly mib: number;
  readonly isRunnable: boolean;
}

/** Returns `undefined` after the exit. */
function usageOf({ process: { pid } }: ClusterAgent): Usage | undefined {
  try {
    const read = (name: string): string => readFileSync(`/proc/${pid}/task/${pid}/${name}`, "utf8");
    const status = read("status");
    return {
      cpuMs: Number.parseInt(read("schedstat"), 10) / 1e6,
      mib: Number(/VmRSS:\s+(\d+)/u.exec(status)?.[1] ?? 0) / 1024,
      isRunnable: /State:\s+[RD]/u.test(status),
    };
  } catch {
    return undefined;
  }
}

/** Follows the agent of one role, also across its restart. */
class Gauge {
  readonly cost: Cost = { silentMs: 0, cpuMs: 0, peakMib: 0 };
  #agent: ClusterAgent;
  #lastCpuMs: number;
  /** CPU time at the start of the pending probe. */
  #probedAtMs: number | undefined;

  constructor(agent: ClusterAgent) {
    this.#agent = agent;
    this.#lastCpuMs = usageOf(agent)?.cpuMs ?? 0;
  }

  /** Returns true if the agent has been idle since the last call. */
  poll(agent: ClusterAgent): boolean {
    if (agent !== this.#agent) [this.#agent, this.#lastCpuMs] = [agent, 0];
    const usage = usageOf(agent);
    if (usage === undefined) return false;

    const { cost } = this;
    const spentMs = usage.cpuMs - this.#lastCpuMs;
    this.#lastCpuMs = usage.cpuMs;
    cost.cpuMs += spentMs;
    cost.peakMib = Math.max(cost.peakMib, usage.mib);
    if (this.#probedAtMs === undefined) void this.#probe();
    else cost.silentMs = Math.max(cost.silentMs, cost.cpuMs - this.#probedAtMs);
    return spentMs < quietCpuMs && !usage.isRunnable;
  }

  /** Only the main thread answers this route. A starting agent refuses the connection, which counts as an answer. */
  async #probe(): Promise<void> {
    this.#probedAtMs = this.cost.cpuMs;
    await fetch(`${this.#agent.url}/v1/agent/members`).then((response) => response.text(), messageOf);
    this.#probedAtMs = undefined;
  }
}

function exitOf(site: Site): string | undefined {
  const agents = site.isRestarting ? [site.client] : [site.server, site.client];
  const ended = agents.find((agent) => !agent.isRunning());
  return (
    ended &&
    `the ${ended.name} exited: ${ended.output().trim().split("\n").slice(-3).join(" ").slice(0, 400)}`
  );
}

/** Runs `work`, and follows the agents until they are idle again. The site is unusable after a failure. */
export async function monitor(
  site: Site,
  work: (untilIdle: () => Promise<void>) => Promise<void>,
): Promise<Outcome> {
  const gauges = { server: new Gauge(site.server), client: new Gauge(site.client) };
  const costs = { server: gauges.server.cost, client: gauges.client.cost };
  const deadlineMs = performance.now() + elapsedMsMax;
  let quietPolls = 0;
  let end: { readonly failure?: string } | undefined;

  let idleAtCpuMs = 0;
  const untilIdle = async (): Promise<void> => {
    const isBusy = (): boolean => quietPolls < quietPollsMin && end === undefined;
    for (;;) {
      quietPolls = 0;
      while (isBusy()) await Bun.sleep(pollMs);
      const spentMs = costs.client.cpuMs - idleAtCpuMs;
      idleAtCpuMs = costs.client.cpuMs;
      if (spentMs < largeBuildCpuMs || end !== undefined) return;
      await Bun.sleep(restMs);
    }
  };
  void work(untilIdle).then(
    () => (end ??= {}),
    (error: unknown) => (end ??= { failure: messageOf(error) }),
  );

  for (;;) {
    await Bun.sleep(pollMs);
    const idle = [gauges.server.poll(site.server), gauges.client.poll(site.client)];
    quietPolls = idle.includes(false) ? 0 : quietPolls + 1;

    const exit = exitOf(site);
    if (exit !== undefined) end = { failure: exit };
    if (exceeds(costs, caps)) end ??= { failure: "abandoned at a cap on its cost" };
    if (performance.now() > deadlineMs) end ??= { failure: "abandoned at the cap on elapsed time" };
    if (end !== undefined) return { costs, failure: end.failure };
  }
}
