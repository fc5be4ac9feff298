/**
 * Orders the writes of each object by their arrival at the leader, so that an endpoint decides from the row that it
 * will replace. See docs/internals/write-order.md#objects.
 */
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { AbandonedError } from "../../lib/scheduling/callers.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";

/** Bounds the work before one commit, and the wait of the writes behind it. */
const batchMax = 100;

/** Without `spelling` and `batch`, a write runs alone. */
export interface WrittenObject {
  readonly key: string;
  /** Set for a write that replaces the whole object. It runs beside those that spell the name in the same way. */
  readonly spelling?: string;
  /** Consecutive waiting writes with the same label start together, and may share a commit. */
  readonly batch?: string;
}

/** A running write, as its endpoint sees it. */
export interface Turn {
  /** The object's running writes, including this one. */
  readonly running: ReadonlySet<Turn>;
  /** Starts empty, and is shared by the writes that have started together. */
  readonly batch: unknown[];
  /** Set by the endpoint once it proposes a config entry; `null` for a deletion. */
  proposed?: ConfigEntry | null;
}

export interface ObjectWrite {
  readonly object: WrittenObject;
  readonly signal: AbortSignal | undefined;
  /** The write keeps its place until this resolves, and leaves if it rejects. */
  readonly confirmed: Promise<void> | undefined;
  /** Runs between the wait and the start, while the later writes still wait. Never rejects. */
  resume(): Promise<void>;
  /** Never throws. The turn ends when the result settles. */
  start(turn: Turn): Promise<unknown>;
}

interface Waiting {
  readonly write: ObjectWrite;
  readonly reply: ReturnType<typeof Promise.withResolvers<unknown>>;
  isConfirmed: boolean;
}

/** Names an object by its UUID, which lookups accept in any case and with hyphens anywhere. A creation has none. */
export function objectById(kind: string, id: string): WrittenObject | undefined {
  return id === "" ? undefined : { key: `${kind} ${id.replaceAll("-", "").toLowerCase()}` };
}

export class ObjectOrder {
  readonly #lines = new Map<string, Line>();

  /** Settles like `start`. Rejects like `confirmed`, or with `AbandonedError` as soon as a waiting write is reset. */
  run(write: ObjectWrite): Promise<unknown> {
    const { key } = write.object;
    return getOrCreate(this.#lines, key, () => new Line(() => this.#lines.delete(key))).join(write);
  }
}

/** The writes of one object. */
class Line {
  readonly #waiting = new Set<Waiting>();
  readonly #running = new Set<Turn>();
  /** The spelling of the running writes, if others may join them. */
  #spelling: string | undefined;
  #wake = (): void => undefined;

  /** The first write must join synchronously. */
  constructor(onEmpty: () => void) {
    void this.#drain(onEmpty);
  }

  async join(write: ObjectWrite): Promise<unknown> {
    const waiting: Waiting = { write, reply: Promise.withResolvers(), isConfirmed: false };
    const leave = (error: unknown): void => {
      if (this.#waiting.delete(waiting)) waiting.reply.reject(error);
      this.#wake();
    };
    const drop = (): void => leave(new AbandonedError());

    this.#waiting.add(waiting);
    void Promise.resolve(write.confirmed).then(() => {
      waiting.isConfirmed = true;
      this.#wake();
    }, leave);
    if (write.signal?.aborted === true) drop();
    write.signal?.addEventListener("abort", drop);

    try {
      return await waiting.reply.promise;
    } finally {
      write.signal?.removeEventListener("abort", drop);
    }
  }

  async #drain(onEmpty: () => void): Promise<void> {
    do {
      const next = this.#nextWrites();
      if (next.length === 0) {
        await new Promise<void>((wake) => {
          this.#wake = wake;
        });
        continue;
      }

      await Promise.all(next.map(({ write }) => write.resume()));
      const batch: unknown[] = [];
      for (const one of next) if (this.#waiting.delete(one)) this.#start(one, batch);
    } while (this.#waiting.size + this.#running.size > 0);

    onEmpty();
  }

  /** Lists the writes that may start now: the first one, and the rest of its batch. */
  #nextWrites(): Waiting[] {
    const [first] = this.#waiting;
    if (first === undefined) return [];
    const { spelling, batch } = first.write.object;
    if (this.#running.size > 0 && (spelling === undefined || spelling !== this.#spelling)) return [];

    const next: Waiting[] = [];
    for (const one of this.#waiting) {
      const belongs = one === first || (batch !== undefined && one.write.object.batch === batch);
      if (!belongs || !one.isConfirmed || next.length === batchMax) break;
      next.push(one);
    }
    return next;
  }

  #start({ write, reply }: Waiting, batch: unknown[]): void {
    const turn = { running: this.#running, batch };
    this.#running.add(turn);
    this.#spelling = write.object.spelling;

    void write
      .start(turn)
      .finally(() => {
        this.#running.delete(turn);
        this.#wake();
      })
      .then(reply.resolve, reply.reject);
  }
}
