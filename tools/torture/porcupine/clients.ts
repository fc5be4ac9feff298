/** The readers and writers of one history. */
import { must } from "../../../src/lib/assert.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { until } from "../../../src/runtime/testing/until.ts";
import { exchange, httpPort } from "../http.ts";
import { drawRead, drawWrite } from "./actions.ts";
import { fenceKey, isRead, type Action, type Operation } from "./history.ts";
import { toRequest, toResult, type KeySpace } from "./requests.ts";

/** One of them only reads, and so keeps querying a deposed leader whose writes hang. */
const clientsPerAgent = 3;
/** Clients send on the same ticks, so that requests overlap even at a low rate. */
const tickMs = 50;
const backoffMs = 200;
const timeoutMs = 2_000;
const fenceTimeoutMs = 120_000;
/** Keeps each key within the versions that the key history holds, however long a fault takes. */
const defaultAnswersMax = 2_000;

export interface ClientDeps extends KeySpace {
  /** Addresses of the agents. */
  readonly addresses: readonly string[];
  readonly port?: number;
  /** Clients pause at this number of answers, until `awaitAnswers` asks for more. */
  readonly answersMax?: number;
  readonly rng: Rng;
}

export class Clients {
  readonly operations: Operation[] = [];
  readonly #deps: ClientDeps;
  readonly #indexes = new Map<string, number>();
  #answersMax: number;
  #answerCount = 0;
  #valueCount = 0;

  constructor(deps: ClientDeps) {
    this.#deps = deps;
    this.#answersMax = deps.answersMax ?? defaultAnswersMax;
  }

  /** Number of operations with a known outcome. */
  get answerCount(): number {
    return this.#answerCount;
  }

  /** Resolves when the signal has aborted and the last request has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const length = clientsPerAgent * this.#deps.addresses.length;
    await Promise.all(Array.from({ length }, (_, client) => this.#runClient(client, signal)));
  }

  async awaitAnswers(count: number, signal: AbortSignal): Promise<void> {
    this.#answersMax = Math.max(this.#answersMax, count);
    await until(`${count} responses`, () => signal.aborted || this.#answerCount >= count);
  }

  /** Writes the fence and reads all keys in one transaction. Retries only unknown outcomes. Returns its index. */
  async fence(): Promise<number> {
    const deadlineMs = performance.now() + fenceTimeoutMs;
    for (let attempt = 1; ; attempt += 1) {
      const set = { verb: "set", key: fenceKey, value: this.#nextValue() } as const;
      const action: Action = { isTxn: true, steps: [set, { verb: "get-tree", key: "" }] };
      const { outcome, rows, error } = await this.#send(attempt % this.#deps.addresses.length, action);
      if (rows[0] !== undefined) return rows[0].index;
      if (outcome !== "unknown")
        throw new Error(`unexpected response to the fence: ${outcome}, without rows`);
      if (performance.now() > deadlineMs) throw new Error(`no write succeeds after the fault: ${error}`);
      await Bun.sleep(backoffMs);
    }
  }

  async #runClient(client: number, signal: AbortSignal): Promise<void> {
    const rng = this.#deps.rng.fork(`client ${client}`);
    const mayWrite = client >= this.#deps.addresses.length;
    while (!signal.aborted) {
      if (this.#answerCount >= this.#answersMax) {
        await Bun.sleep(tickMs);
        continue;
      }
      const isWrite = mayWrite && rng.chance(3, 4);
      const action = isWrite ? drawWrite(rng, this.#nextValue(), this.#indexes) : drawRead(rng);
      const { outcome } = await this.#send(client, action);
      if (outcome === "unknown") await Bun.sleep(backoffMs);
      // A request directly after an acknowledgement is the likeliest to see a stale state.
      else if (rng.chance(3, 4)) await Bun.sleep(tickMs - (performance.now() % tickMs));
    }
  }

  #nextValue(): string {
    this.#valueCount += 1;
    return `v${this.#valueCount}`;
  }

  async #send(client: number, action: Action): Promise<Operation> {
    const { addresses, port = httpPort, prefix } = this.#deps;
    const agent = 1 + (client % addresses.length);
    const host = { address: must(addresses[agent - 1], "an agent has an address"), port };
    const startUs = Math.floor(performance.now() * 1_000);
    const reply = await exchange(host, toRequest(action, this.#deps), timeoutMs);
    const endUs = Math.ceil(performance.now() * 1_000);
    const operation = { client, agent, startUs, endUs, ...action, ...toResult(action, reply, prefix) };
    const isAnswered = operation.outcome !== "unknown";
    if (isAnswered) this.#answerCount += 1;
    if (isAnswered || (reply.kind !== "unsent" && !isRead(action))) this.operations.push(operation);
    for (const { key, index } of operation.rows) this.#indexes.set(key, index);
    return operation;
  }
}
