/** Change stream of the fake agent. */
import { NetworkError } from "../../lib/errors/network-error.ts";

/** A write delivered to subscribers. */
export interface FakeWrite {
  readonly index: number;
  readonly key: string;
  /** The row as JSON; `undefined` if it was deleted. */
  readonly row: string | undefined;
}

export class FakeStream {
  readonly #writes: FakeWrite[] = [];
  #forgottenTo = 0;
  #wake = Promise.withResolvers<NetworkError | undefined>();
  /** Number of connected subscribers. */
  readerCount = 0;

  add(write: FakeWrite): void {
    this.#writes.push(write);
    this.#next(undefined);
  }

  /** Drops all connections. */
  cut(): void {
    this.#next(brokenOff());
  }

  /** Discards history, so resuming from an earlier index causes a reset. */
  forget(): void {
    this.#forgottenTo = this.#writes.at(-1)?.index ?? 0;
  }

  /** Streams KV changes in the format of `/v1/stream?changes`. */
  async *read(
    query: URLSearchParams,
    now: number,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Uint8Array> {
    const prefixes = query.getAll("topic").map((topic) => topic.replace(/^kv:/u, ""));
    const after = query.get("index");
    let at = after === null ? now : Number(after);
    const hungUp = new Promise<NetworkError>((resolve) => {
      signal?.addEventListener("abort", () => resolve(brokenOff()));
    });

    this.readerCount += 1;
    try {
      if (after === null || at < this.#forgottenTo) {
        const about = JSON.stringify({ index: now, snapshot: true, reset: after !== null });
        yield bytesOf(
          `event: snapshot-begin\ndata: ${about}\n\nevent: snapshot-end\nid: ${now}\ndata: ${about}\n\n`,
        );
        at = now;
      } else yield bytesOf(`: heartbeat\nid: ${at}\n\n`);

      for (;;) {
        const woken = this.#wake.promise;
        for (const write of this.#writes.filter(({ index }) => index > at)) {
          at = write.index;
          for (const prefix of prefixes) {
            if (write.key.startsWith(prefix)) yield bytesOf(eventOf(write, `kv:${prefix}`));
          }
        }
        const error = await Promise.race([woken, hungUp]);
        if (error !== undefined) throw error;
      }
    } finally {
      this.readerCount -= 1;
    }
  }

  #next(error: NetworkError | undefined): void {
    const { resolve } = this.#wake;
    this.#wake = Promise.withResolvers();
    resolve(error);
  }
}

function brokenOff(): NetworkError {
  return new NetworkError("broken off", { errno: "ECONNRESET", address: "a", cause: undefined });
}

function eventOf({ index, key, row }: FakeWrite, topic: string): string {
  const op = row === undefined ? "delete" : "put";
  const about = JSON.stringify({ op, topic, index, snapshot: false, kind: "key", key });
  const data = row === undefined ? about : `${about.slice(0, -1)},"row":${row}}`;
  return `event: ${op}\nid: ${index}\ndata: ${data}\n\n`;
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
