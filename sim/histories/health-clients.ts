/**
 * Workload and judge for the health history and the minimum healthy share, for simulated and real servers.
 *
 * A writer changes the checks of one service while readers follow its instances and its history on random servers.
 * Every change that a watcher saw must be in each later history with the same index and time, and `?passing` must never
 * fall below the share.
 */
import type { Rng } from "../../src/lib/rng.ts";
import { healthHistoryLimits } from "../../src/state/catalog/health-history-log.ts";

export const flappingService = "flapping";
export const minHealthyPercent = 50;
const nodes = ["flapping-1", "flapping-2", "flapping-3", "flapping-4"];
const statuses = ["passing", "warning", "critical", "critical"];

/** A check as a watcher saw it. Its output never changes, so each modification is a transition. */
export interface SeenCheck {
  readonly Node: string;
  readonly Status: string;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
  readonly time: number | string | undefined;
}

export interface SeenTransition {
  readonly Node: string;
  readonly From: string;
  readonly To: string;
  readonly Index: number;
  readonly Time?: number | string;
}

export interface Indexed<T> {
  readonly index: number;
  readonly rows: readonly T[];
}

/** Each call goes to any server and resolves with `undefined` if it fails. Reads may be stale. */
export interface HealthWorld {
  sleep(ms: number): Promise<void>;
  setStatus(node: string, status: string): Promise<unknown>;
  setFloor(): Promise<unknown>;
  /** Blocks for a short time on `index`. */
  checks(index: number): Promise<Indexed<SeenCheck> | undefined>;
  /** Returns the instances of `?passing`. */
  passing(): Promise<Indexed<unknown> | undefined>;
  /** Newest first; `undefined` also while no history is recorded. */
  history(): Promise<Indexed<SeenTransition> | undefined>;
}

export interface HealthRecord {
  readonly checks: readonly SeenCheck[];
  readonly histories: readonly Indexed<SeenTransition>[];
  /** Answers to `?passing` from a state in which all instances and the share exist. */
  readonly passing: readonly Indexed<unknown>[];
}

export class HealthClients {
  readonly #world: HealthWorld;
  readonly #thinkMs: number;
  readonly #checks = new Map<string, SeenCheck>();
  readonly #histories: Indexed<SeenTransition>[] = [];
  readonly #passing: Indexed<unknown>[] = [];
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(world: HealthWorld, rng: Rng, thinkMs: number) {
    this.#world = world;
    this.#thinkMs = thinkMs;
    this.#running = this.#run(rng);
  }

  get record(): HealthRecord {
    return { checks: [...this.#checks.values()], histories: this.#histories, passing: this.#passing };
  }

  /** Resolves when the calls in flight have ended, and the history has been read once more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#readHistory();
  }

  async #run(rng: Rng): Promise<void> {
    const world = this.#world;
    await this.#retry(() => world.history());
    await this.#retry(() => world.setFloor());
    for (const node of nodes) await this.#retry(() => world.setStatus(node, "passing"));
    let [index, readyIndex] = [0, Infinity];
    const watch = async (): Promise<void> => {
      const seen = await world.checks(index);
      index = seen?.index ?? 0;
      if (seen?.rows.length === nodes.length) readyIndex = Math.min(readyIndex, index);
      for (const check of seen?.rows ?? []) this.#checks.set(JSON.stringify(check), check);
    };
    const discover = async (): Promise<void> => {
      const seen = await world.passing();
      if (seen !== undefined && seen.index >= readyIndex) this.#passing.push(seen);
    };
    const write = (): Promise<unknown> =>
      world.setStatus(nodes[rng.below(nodes.length)] ?? "", statuses[rng.below(statuses.length)] ?? "");
    await Promise.all(
      [write, watch, discover, () => this.#readHistory()].map((step) => this.#repeat(step, rng)),
    );
  }

  async #readHistory(): Promise<void> {
    const seen = await this.#world.history();
    if (seen !== undefined) this.#histories.push(seen);
  }

  async #retry(call: () => Promise<unknown>): Promise<void> {
    while (!this.#isStopped && (await call()) === undefined) await this.#world.sleep(this.#thinkMs);
  }

  async #repeat(step: () => Promise<unknown>, rng: Rng): Promise<void> {
    while (!this.#isStopped) {
      await step();
      await this.#world.sleep(1 + rng.below(this.#thinkMs));
    }
  }
}

/** Returns the violations, and the number of transitions that watchers saw. */
export function judgeHealth({ checks, histories, passing }: HealthRecord): {
  violations: string[];
  seenCount: number;
} {
  const changes = checks.filter(({ CreateIndex, ModifyIndex }) => ModifyIndex > CreateIndex);
  const violations = new Set<string>();
  for (const { index, rows } of histories) {
    for (const node of nodes) {
      const nodeRows = rows.filter(({ Node }) => Node === node);
      const seen = changes.filter(({ Node, ModifyIndex }) => Node === node && ModifyIndex <= index);
      for (const problem of problemsOf(nodeRows, seen)) violations.add(`history of ${node}: ${problem}`);
    }
  }
  const least = Math.ceil((nodes.length * minHealthyPercent) / 100);
  for (const { index, rows } of passing)
    if (rows.length < least)
      violations.add(`floor: ${rows.length} instances at index ${index}, below ${least}`);
  return { violations: [...violations], seenCount: changes.length };
}

function* problemsOf(history: readonly SeenTransition[], seen: readonly SeenCheck[]): Iterable<string> {
  const { perCheck } = healthHistoryLimits;
  if (history.length > perCheck) yield `${history.length} transitions`;
  for (const [at, { From, To, Index }] of history.entries()) {
    const before = history[at + 1];
    if (From === To || (before !== undefined && before.To !== From)) yield `a gap before index ${Index}`;
  }
  const oldestIndex = history.length < perCheck ? 0 : (history.at(-1)?.Index ?? 0);
  for (const { ModifyIndex, Status, time } of seen) {
    const found = history.find(({ Index }) => Index === ModifyIndex);
    if (ModifyIndex >= oldestIndex && (found?.To !== Status || found.Time !== time))
      yield `a watcher saw ${Status} at index ${ModifyIndex} and time ${time}, but it has ${JSON.stringify(found)}`;
  }
}
