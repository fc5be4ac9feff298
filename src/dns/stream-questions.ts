/**
 * Serves the DNS queries of one TCP connection sequentially (RFC 7766 section 6.2.1.1 would allow reordering).
 *
 * Stops reading from a client that does not read its responses. Closes the connection when it is idle or reaches the
 * query limit.
 */
import type { Clock } from "../lib/clock.ts";
import type { Connection } from "../lib/net.ts";
import { FrameReader, framed } from "./frames.ts";

export interface StreamDeps {
  readonly clock: Clock;
  /** Returns the encoded response, if any. Never rejects. */
  answer(question: Uint8Array): Uint8Array | undefined | Promise<Uint8Array | undefined>;
  closed(): void;
}

/** Timeout for the first complete query. Same as Consul's. */
const firstQuestionMs = 2_000;
/** Timeout for each later query, and for the client to read a response. RFC 7766 section 6.2.3. */
const idleMs = 8_000;
/** Maximum number of queries per connection. */
const questionsMax = 128;

/** Takes ownership of the connection. */
export function serveStream(connection: Connection, deps: StreamDeps): void {
  const stream = new QuestionStream(connection, deps);
  connection.handle({
    data: (bytes) => stream.take(bytes),
    drained: () => stream.drained(),
    ended: () => stream.ended(),
    closed: () => {
      stream.close();
      deps.closed();
    },
  });
}

class QuestionStream {
  readonly #connection: Connection;
  readonly #deps: StreamDeps;
  readonly #frames = new FrameReader();
  readonly #questions: Uint8Array[] = [];
  #count = 0;
  #isBusy = false;
  /** Backpressure: the write buffer is full. */
  #isFull = false;
  #isClosed = false;
  /** The client has half-closed. */
  #isEnded = false;
  /** Idle timer, set while waiting for the client. */
  #waiting: Disposable | undefined;

  constructor(connection: Connection, deps: StreamDeps) {
    this.#connection = connection;
    this.#deps = deps;
    this.#armIdleTimer(firstQuestionMs);
  }

  take(bytes: Uint8Array): void {
    if (this.#count >= questionsMax) return;
    // Only complete queries reset the timeout, so trickling bytes does not extend it.
    this.#questions.push(...this.#frames.push(bytes));
    void this.#work();
  }

  drained(): void {
    this.#isFull = false;
    void this.#work();
  }

  ended(): void {
    this.#isEnded = true;
    void this.#work();
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting?.[Symbol.dispose]();
    this.#questions.length = 0;
  }

  async #work(): Promise<void> {
    if (this.#isBusy || this.#isClosed) return;
    if (this.#questions.length === 0) {
      if (this.#isEnded) this.#connection.end();
      return;
    }
    if (this.#isFull) return;

    this.#isBusy = true;
    this.#waiting?.[Symbol.dispose]();
    this.#connection.pause();

    while (!this.#isFull) {
      const question = this.#questions.shift();
      if (question === undefined) break;
      this.#count += 1;
      const answer = await this.#deps.answer(question);
      if (this.#isClosed) return;
      if (answer !== undefined) this.#isFull = !this.#connection.write(framed(answer));

      if (this.#count >= questionsMax) {
        // Bounds the wait for a client that never closes its side.
        this.#armIdleTimer(idleMs);
        this.#connection.end();
        // Keeps reading, so that the client's close is seen. Further queries are dropped.
        this.#connection.resume();
        return;
      }
    }

    this.#isBusy = false;
    this.#armIdleTimer(idleMs);
    if (this.#isFull) return;
    if (this.#isEnded) this.#connection.end();
    else this.#connection.resume();
  }

  #armIdleTimer(ms: number): void {
    this.#waiting = this.#deps.clock.after(ms, () => this.#connection.destroy());
  }
}
