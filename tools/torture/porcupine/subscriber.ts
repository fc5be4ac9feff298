/** Records a change stream, and resumes it after each disconnection. */
import { serverEvents, type ServerEvent } from "../../../src/client/http/server-events.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { httpPort } from "../http.ts";
import type { StreamEvent, Subscription } from "./history.ts";
import { isTransient, toRow, type KvEntry } from "./requests.ts";

const reconnectMs = 100;
/** Mean number of events after which a roaming subscriber disconnects. */
const roamingEvents = 60;

interface SubscriberDeps {
  readonly addresses: readonly string[];
  readonly port?: number;
  readonly firstAgent: number;
  readonly prefix: string;
  /** Relative to `prefix`. */
  readonly folder: string;
  /** Disconnects at random, also within a write or a snapshot, and changes its agent. Others keep theirs. */
  readonly isRoaming: boolean;
  readonly rng: Rng;
}

class RefusedError extends Error {}

interface EventData {
  readonly op: string;
  readonly index: number;
  readonly snapshot: boolean;
  readonly reset: boolean;
  readonly key: string;
  readonly row?: KvEntry;
}

function parseEvent({ event, data }: ServerEvent, prefix: string): StreamEvent {
  if (event === "" && data === "") return { kind: "heartbeat" };
  if (event === "error") return { kind: "error", error: data };
  const { op, index, snapshot, reset, key, row } = JSON.parse(data) as EventData;
  if (Number.isSafeInteger(index) && typeof snapshot === "boolean") {
    if (event === "snapshot-begin" && typeof reset === "boolean") return { kind: event, isReset: reset };
    if (event === "snapshot-end") return { kind: event, index };
    if (event === "delete" && op === event && !snapshot && row === undefined)
      return { kind: "change", row: toRow({ Key: key, Value: null, ModifyIndex: index }, prefix) };
    // No client writes an empty value, which the history would record as a deletion.
    const hasRow = row !== undefined && row.Key === key && (row.Value ?? "") !== "";
    if (event === "put" && op === event && hasRow && (snapshot || row.ModifyIndex === index))
      return { kind: snapshot ? "snapshot-row" : "change", row: toRow(row, prefix) };
  }
  throw new Error(`malformed event "${event}": ${data}`);
}

export class Subscriber {
  readonly #deps: SubscriberDeps;
  readonly #events: StreamEvent[] = [];
  #lastId = "";

  constructor(deps: SubscriberDeps) {
    this.#deps = deps;
  }

  get subscription(): Subscription {
    return { prefix: this.#deps.folder, events: this.#events };
  }

  /** Index of the last ID. */
  get position(): number {
    return Number(this.#lastId.split("~")[0]);
  }

  /** Rejects on a malformed event or ID, and on a status that no fault explains. */
  async run(signal: AbortSignal): Promise<void> {
    const { addresses, firstAgent, prefix, isRoaming, rng } = this.#deps;
    for (let agent = firstAgent; !signal.aborted;) {
      this.#events.push({ kind: "connect", agent });
      let previousId = "";
      for await (const event of this.#connect(agent, signal)) {
        if (signal.aborted) return;
        // As in an `EventSource`, an ID persists until another replaces it.
        const hasId = event.id !== previousId;
        if (hasId && !/^\d+(?:~|$)/u.test(event.id)) throw new Error(`malformed ID "${event.id}"`);
        previousId = event.id;
        if (hasId) this.#lastId = event.id;
        this.#events.push({ ...parseEvent(event, prefix), ...(hasId ? { id: this.position } : {}) });
        if (isRoaming && rng.chance(1, roamingEvents)) break;
      }
      if (isRoaming) agent = 1 + rng.below(addresses.length);
      if (!signal.aborted) await Bun.sleep(rng.below(reconnectMs));
    }
  }

  /** Records a failed connection as an `error` event. */
  async *#connect(agent: number, signal: AbortSignal): AsyncGenerator<ServerEvent> {
    const { addresses, port = httpPort, prefix, folder } = this.#deps;
    const url = `http://${addresses[agent - 1]}:${port}/v1/stream?topic=kv:${prefix}${folder}`;
    const closing = new AbortController();
    try {
      const response = await fetch(url, {
        headers: this.#lastId === "" ? {} : { "Last-Event-ID": this.#lastId },
        signal: AbortSignal.any([signal, closing.signal]),
        keepalive: false,
      });
      const { status, body } = response;
      if (isTransient(status)) throw new Error(await response.text());
      if (status !== 200 || body === null)
        throw new RefusedError(
          `agent ${agent} refused a stream: ${status} ${await response.text().catch(messageOf)}`,
        );
      yield* serverEvents(body);
    } catch (error) {
      if (error instanceof RefusedError) throw error;
      if (!signal.aborted) this.#events.push({ kind: "error", error: messageOf(error) });
    } finally {
      closing.abort();
    }
  }
}
