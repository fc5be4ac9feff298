/**
 * Watches for servers with contradicting data, and measures how long the cluster hides them.
 *
 * Each write has its own key, so two servers contradict each other if each has a key that the other lacks. That uses
 * none of the product's checksums. Alarms are read from the logs, since a diagnosis would itself compare the servers.
 */
import { keysOf } from "../../../quorum/recovery.ts";
import type { SimHost } from "../../host.ts";
import type { SequenceWorld } from "./world.ts";

const sampleMs = 1_000;

export interface ClusterHealth {
  readonly Healthy: boolean;
  readonly FailureTolerance: number;
  readonly Servers: readonly { readonly ID: string; readonly Healthy: boolean }[];
}

/** Tracks the longest time for which one of several conditions has held without a break. */
class Streaks {
  longestMs = 0;
  #lengthsMs = new Map<string, number>();

  /** Records the conditions that hold at one sample. */
  sample(names: readonly string[]): void {
    this.#lengthsMs = new Map(names.map((name) => [name, (this.#lengthsMs.get(name) ?? 0) + sampleMs]));
    this.longestMs = Math.max(this.longestMs, ...this.#lengthsMs.values());
  }
}

export class Observer {
  /** Pairs of peers that contradict each other without an alarm. */
  readonly silence = new Streaks();
  /** Servers that autopilot counts as healthy, although their data is not the leader's. */
  readonly falseHealth = new Streaks();
  hasSeenContradiction = false;
  readonly #world: SequenceWorld;
  /** The peers with which each process has logged a mismatch. */
  readonly #mismatches = new WeakMap<object, Set<unknown>>();
  /** Each leader's latest report. */
  readonly #health = new Map<SimHost, ClusterHealth>();

  constructor(world: SequenceWorld) {
    this.#world = world;
    for (const host of world.hosts) this.#readLog(host);
    this.#schedule();
  }

  healthAt(leader: SimHost): ClusterHealth | undefined {
    return this.#health.get(leader);
  }

  /** Applies from the host's next start. */
  #readLog(host: SimHost): void {
    host.setup = {
      ...host.setup,
      onLog: ({ message, fields: { peer } }) => {
        if (host.life === undefined || !message.includes("data mismatch")) return;
        const peers = this.#mismatches.get(host.life) ?? new Set();
        this.#mismatches.set(host.life, peers);
        if (message.includes("has ended")) peers.delete(peer);
        else peers.add(peer);
      },
    };
  }

  #schedule(): void {
    this.#world.scheduler.after(sampleMs, undefined, () => {
      this.#sample();
      this.#schedule();
    });
  }

  #sample(): void {
    const { running, discarded } = this.#world;
    const servers = running.filter(({ core }) => core !== undefined);
    const keys = new Map(servers.map((host) => [host, new Set(host.store && keysOf(host.store))]));
    const hasExtra = (a: SimHost, b: SimHost): boolean =>
      [...(keys.get(a) ?? [])].some((key) => keys.get(b)?.has(key) === false && !discarded.has(key));

    const peers = servers.flatMap((a) => servers.filter((b) => isPeerOf(a, b)).map((b) => [a, b] as const));
    const pairs = peers.filter(([a, b]) => hasExtra(a, b) && hasExtra(b, a));
    this.hasSeenContradiction ||= pairs.length > 0;

    const silent = pairs.filter((pair) => !pair.some((host) => this.#isInAlarm(host)));
    this.silence.sample(silent.map(([a, b]) => `${a.name} ${b.name}`));

    for (const host of servers) this.#pollHealth(host);
    const healthy = pairs.filter(([leader, { id }]) =>
      this.#health.get(leader)?.Servers.some(({ ID, Healthy }) => ID === id && Healthy),
    );
    this.falseHealth.sample(healthy.map(([, { name }]) => name));
  }

  #isInAlarm({ name, life, core }: SimHost): boolean {
    const reporters = this.#world.running.map((host) => host.life && this.#mismatches.get(host.life));
    return (
      core?.consensus?.status().isDiverged === true ||
      (life !== undefined && (this.#mismatches.get(life)?.size ?? 0) > 0) ||
      reporters.some((peers) => peers?.has(name))
    );
  }

  #pollHealth(host: SimHost): void {
    if (host.core?.consensus?.status().role !== "leader") return void this.#health.delete(host);

    this.#world.spawn(async () => {
      const { status, text } = await this.#world.send(host, "GET /v1/operator/autopilot/health");
      if (status === 200 || status === 429) this.#health.set(host, JSON.parse(text) as ClusterHealth);
      else this.#health.delete(host);
    });
  }
}

export function isPeerOf(a: SimHost, b: SimHost): boolean {
  return a !== b && a.core?.consensus?.status().servers.some(({ id }) => id === b.id) === true;
}
