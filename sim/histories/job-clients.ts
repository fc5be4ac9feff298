/**
 * HTTP clients of a work queue that limits attempts: a producer, workers that fail, stop or crash, and an operator
 * who retries dead letters. Two runs in three also limit stalls.
 *
 * Pushes and acknowledgements are repeated with an idempotency key, so each has a known outcome.
 */
import type { Rng } from "../../src/lib/rng.ts";
import { attemptsMax, type JobAttempt, type JobRecord } from "./jobs.ts";

/** Paths are below `/v1/`. */
export interface JobDeps {
  readonly rng: Rng;
  /** Returns the body, or `undefined` if the outcome is unknown. */
  send(this: void, method: "GET" | "PUT", path: string, body?: string): Promise<string | undefined>;
  /** Repeats a PUT until it succeeds. */
  retry(this: void, path: string, body?: string): Promise<string>;
  /** Sleeps briefly. Throws if the clients are overdue. */
  think(this: void, times?: number): Promise<void>;
  createSession(this: void): Promise<string>;
  isStopped(this: void): boolean;
}

interface Item {
  readonly Key: string;
  readonly Value: string;
  readonly ModifyIndex: number;
  readonly Attempts: number;
  readonly Stalls?: number;
  readonly Reason: string;
}

const queue = "c/jobs/";
/** Failed attempts in four, for each kind of item. */
const failures = { good: 0, flaky: 2, poison: 4 } as const;
const kinds = ["good", "flaky", "flaky", "poison"] as const;

export class JobClients {
  readonly record: JobRecord & { readonly stallsMax: number };
  readonly #deps: JobDeps;
  /** The item that each session's last acknowledgement has claimed. */
  readonly #nextItems = new Map<string, Item | undefined>();

  constructor(deps: JobDeps) {
    this.#deps = deps;
    const stallsMax = deps.rng.below(3);
    this.record = { stallsMax, pushes: [], attempts: [], retries: [], unansweredClaims: 0, deadLetters: [] };
  }

  /** Runs until the clients are stopped and the queue holds only dead letters. */
  async run(): Promise<void> {
    const { retry, think, isStopped } = this.#deps;
    const { stallsMax } = this.record;
    const limits = `max-attempts=${attemptsMax}${stallsMax === 0 ? "" : `&max-stalls=${stallsMax}`}`;
    await retry(`queue/settings/${queue}?${limits}&backoff=50ms&max-backoff=80ms`);
    const repeat = async (step: () => Promise<void>, pace: number): Promise<void> => {
      for (; !isStopped(); await think(pace)) await step();
    };
    await Promise.all([
      repeat(() => this.#push(), 8),
      repeat(() => this.#retryDeadLetter(), 30),
      ...[1, 2].map(() => repeat(() => this.#work(), 1)),
    ]);
    while (!(await this.#recordIfDrained())) {
      await Promise.all([this.#work(), this.#work()]);
      await think();
    }
  }

  async #push(): Promise<void> {
    const { rng, retry } = this.#deps;
    const value = `${kinds[rng.below(kinds.length)] ?? ""}-${this.record.pushes.length}`;
    const delay = rng.chance(1, 4) ? `&delay=${1 + rng.below(1500)}ms` : "";
    const push = async (): Promise<string> =>
      JSON.parse(await retry(`kv/${queue}?sequence${delay}&idempotency-key=${value}`, value)) as string;
    // A repetition races with the first request, or follows it.
    const keys = rng.chance(1, 6) ? await Promise.all([push(), push()]) : [await push()];
    if (rng.chance(1, 6)) keys.push(await push());
    this.record.pushes.push({ value, keys });
  }

  /** Handles items with one session, until the worker crashes, loses a release's response or finds the queue empty. */
  async #work(): Promise<void> {
    const { createSession, retry, think } = this.#deps;
    const session = await createSession();
    for (let item = await this.#claim(session); item !== undefined; item = await this.#claim(session)) {
      const value = atob(item.Value);
      const outcome = await this.#handle(item, session);
      const { Key: key, ModifyIndex: index, Attempts: number, Stalls: stalls } = item;
      this.record.attempts.push({ key, value, index, number, stalls, outcome });
      if (outcome === "crashed" || outcome === "unknown") break;
      await think(0);
    }
    await retry(`session/destroy/${session}`);
  }

  async #claim(session: string): Promise<Item | undefined> {
    const { send, think } = this.#deps;
    const next = this.#nextItems.get(session);
    this.#nextItems.delete(session);
    if (next !== undefined) return next;
    for (; ; await think()) {
      const body = await send("PUT", `queue/claim/${queue}?session=${session}&wait=1s`);
      if (body !== undefined) return (JSON.parse(body) as Item[])[0];
      this.record.unansweredClaims += 1;
    }
  }

  async #handle({ Key, Value, ModifyIndex }: Item, session: string): Promise<JobAttempt["outcome"]> {
    const { rng, retry } = this.#deps;
    if (rng.chance(1, 8)) return "crashed";
    if (this.record.stallsMax > 0 && rng.chance(1, 8))
      return this.#release(`${Key}?session=${session}&uncounted`, "returned");
    if (!rng.chance(failures[atob(Value).split("-")[0] as keyof typeof failures], 4)) {
      const path = `queue/ack/${Key}?session=${session}&idempotency-key=ack-${ModifyIndex}`;
      const target = rng.chance(2, 3) ? `${path}&next` : path;
      if (rng.chance(1, 6)) await retry(target);
      const reply = JSON.parse(await retry(target)) as boolean | { Acknowledged: boolean; Next?: Item };
      if (typeof reply === "boolean") return reply ? "acknowledged" : "refused";
      this.#nextItems.set(session, reply.Next);
      return reply.Acknowledged ? "acknowledged" : "refused";
    }
    const delay = rng.chance(1, 3) ? `&delay=${100 * rng.below(5)}ms` : "";
    return this.#release(`${Key}?session=${session}&reason=failed${delay}`, "released");
  }

  async #release(target: string, outcome: "released" | "returned"): Promise<JobAttempt["outcome"]> {
    const body = await this.#deps.send("PUT", `queue/release/${target}`);
    // A release that arrives late would end the session's next claim of this item.
    if (body === undefined) return "unknown";
    return body.trim() === "true" ? outcome : "refused";
  }

  async #retryDeadLetter(): Promise<void> {
    const { rng, send } = this.#deps;
    const letters = JSON.parse((await send("GET", `queue/dead/${queue}?stale`)) ?? "[]") as Item[];
    if (letters.length === 0) return;
    const { Key: key } = letters[rng.below(letters.length)] as Item;
    const count = await send("PUT", `queue/retry/${key}`);
    if (count?.trim() !== "0") this.record.retries.push({ key, isCertain: count !== undefined });
  }

  /** Records the dead letters if no other item is left. */
  async #recordIfDrained(): Promise<boolean> {
    const { send } = this.#deps;
    const status = await send("GET", `queue/status/${queue}?consistent`);
    const [counts] = JSON.parse(status ?? "[]") as Record<"Ready" | "Claimed" | "Delayed" | "Dead", number>[];
    if (counts === undefined || counts.Ready + counts.Claimed + counts.Delayed > 0) return false;
    const letters: Item[] = [];
    // A late retry can take a dead letter between the reads.
    while (letters.length < counts.Dead) {
      const after = letters.length === 0 ? "" : `&after=${letters.at(-1)?.Key ?? ""}`;
      const page = JSON.parse(
        (await send("GET", `queue/dead/${queue}?consistent${after}`)) ?? "[]",
      ) as Item[];
      if (page.length === 0) return false;
      letters.push(...page);
    }
    this.record.deadLetters = letters.map(
      ({ Key: key, Attempts: attempts, Stalls: stalls, Reason: reason }) => ({
        key,
        attempts,
        stalls,
        reason,
      }),
    );
    return true;
  }
}
