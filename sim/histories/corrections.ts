/**
 * Callers that give up a write, close the connection, and write the same key again through the same agent. Once the
 * second write is acknowledged, the first must not replace it. See docs/internals/write-order.md#abandoned-writes.
 *
 * A linearizability check cannot see that fault, since a write with an unknown outcome may apply at any later time.
 *
 * The guarantee excepts a write that is delayed on its way to a server. So an overtaking write is a violation only if a
 * log held it before its correction was sent. The others are counted as late arrivals.
 */
import type { Rng } from "../../src/lib/rng.ts";

const firstIntervalMs = 10;
const intervalMs = 300;
const patienceMs = { least: 200, more: 900 };
const timeoutMs = 20_000;
const retryMs = 200;
const correction = "(corrected)";

export interface CorrectionWorld {
  readonly rng: Rng;
  sleep(ms: number): Promise<void>;
  /** Closes the connection at the timeout, and then resolves with `undefined`. Status 0 is a broken connection. */
  request(
    agent: number,
    request: { readonly method: "GET" | "PUT"; readonly path: string; readonly body?: string },
    timeoutMs: number,
  ): Promise<{ readonly status: number; readonly text: string } | undefined>;
  /** Tests whether the log of any server holds this text, committed or not. */
  hasStored(text: string): Promise<boolean>;
  /** Counts an agent's starts. A restarted agent knows nothing of the first write. Absent if none restarts. */
  incarnationOf?(agent: number): number;
}

export class Corrections {
  readonly #world: CorrectionWorld;
  /** Keys whose second write was acknowledged. */
  readonly #corrected: { readonly key: string; readonly agent: number; readonly wasStored: boolean }[] = [];
  readonly #running = new Set<Promise<void>>();
  #keyCount = 0;
  #lateCount = 0;

  constructor(world: CorrectionWorld) {
    this.#world = world;
  }

  /** Corrections whose abandoned write had reached a log. */
  get checkedCount(): number {
    return this.#corrected.filter(({ wasStored }) => wasStored).length;
  }

  /** Corrections that a late arrival has undone. Set by `judge`. */
  get lateCount(): number {
    return this.#lateCount;
  }

  /** Complete after `judge`. */
  get counts(): Record<string, number> {
    return {
      corrections: this.#corrected.length,
      "corrections of a stored write": this.checkedCount,
      "corrections undone by a late arrival": this.#lateCount,
    };
  }

  /** Starts callers at these agents in turn, from the start of `fault` to its end. */
  async during(agents: readonly number[], fault: () => Promise<void>): Promise<void> {
    const { rng, sleep } = this.#world;
    const state = { isOver: false };
    const call = async (): Promise<void> => {
      for (let turn = 0; !state.isOver; turn += 1) {
        const caller = this.#correct(agents[turn % agents.length] as number);
        this.#running.add(caller);
        void caller.then(() => this.#running.delete(caller));
        // Only the first writes reach a leader whose TCP acknowledgements are lost.
        await sleep(1 + rng.below(turn < 2 * agents.length ? firstIntervalMs : intervalMs));
      }
    };

    await Promise.all([fault().finally(() => (state.isOver = true)), call()]);
  }

  /** Waits for the callers, and returns the violations. The cluster must have healed. */
  async judge(reader: number): Promise<readonly string[]> {
    await Promise.all(this.#running);
    if (this.#corrected.length === 0) return [];

    const values = await this.#readAll(reader);
    const wrong = this.#corrected.filter(({ key }) => values.get(key) !== correction);
    const violations = wrong.filter(({ key, wasStored }) => wasStored || !values.has(key));
    this.#lateCount = wrong.length - violations.length;
    return violations.map(
      ({ key, agent }) =>
        `an abandoned write has undone its correction through agent ${agent}: ${key} is ${values.get(key)}`,
    );
  }

  async #correct(agent: number): Promise<void> {
    const { rng, sleep, request, incarnationOf, hasStored } = this.#world;
    this.#keyCount += 1;
    const key = `corrected/${this.#keyCount}`;
    const value = `(abandoned ${this.#keyCount})`;
    const write = (body: string, ms: number) =>
      request(agent, { method: "PUT", path: `/v1/kv/${key}`, body }, ms);
    const incarnation = incarnationOf?.(agent);

    if ((await write(value, patienceMs.least + rng.below(patienceMs.more))) !== undefined) return;
    const [wasStored] = await Promise.all([hasStored(value), sleep(rng.below(100))]);
    const reply = await write(correction, timeoutMs);
    if (reply?.status === 200 && incarnationOf?.(agent) === incarnation)
      this.#corrected.push({ key, agent, wasStored });
  }

  async #readAll(agent: number): Promise<ReadonlyMap<string, string>> {
    const { sleep, request } = this.#world;
    for (let attemptsLeft = 20; ; attemptsLeft -= 1) {
      const reply = await request(
        agent,
        { method: "GET", path: "/v1/kv/corrected/?recurse&consistent" },
        timeoutMs,
      );
      if (reply?.status === 200) {
        const rows = JSON.parse(reply.text) as readonly { readonly Key: string; readonly Value: string }[];
        return new Map(rows.map(({ Key, Value }) => [Key, atob(Value)]));
      }

      if (attemptsLeft === 0) throw new Error(`failed to read the corrected keys: ${JSON.stringify(reply)}`);
      await sleep(retryMs);
    }
  }
}
