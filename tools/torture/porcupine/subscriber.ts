/** Records a change stream, and resumes it at a random agent after each disconnection. */
import { serverEvents, type ServerEvent } from "../../../src/client/http/server-events.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { httpPort } from "../http.ts";
import type { StreamEvent, Subscription } from "./history.ts";
import { toRow, type KvEntry } from "./requests.ts";

const reconnectMs = 100;
/** Mean number of events after which a roaming subscriber disconnects. */
const roamingEvents = 60;

interface SubscriberDeps {
  readonly addresses: readonly string[];
  readonly firstAgent: number;
  readonly prefix: string;
  /** Relative to `prefix`. */
  readonly folder: string;
  /** Disconnects at random, also within a write or a snapshot. */
  readonly isRoaming: boolean;
  readonly rng: Rng;
}

interface EventData {
  readonly index: number;
  readonly snapshot: boolean;
  readonly reset: boolean;
  readonly key: string;
  readonly row?: KvEntry;
}

function parseEvent({ event, data }: ServerEvent, prefix: string): StreamEvent {
  if (event === "") return { kind: "heartbeat" };
  if (event === "error") return { kind: "error", error: data };
  const { index, snapshot, reset, key, row } = JSON.parse(data) as EventData;
  if (event === "snapshot-begin") return { kind: event, isReset: reset };
  if (event === "snapshot-end") return { kind: event, index };
  const entry = event === "delete" ? { Key: key, Value: null, ModifyIndex: index } : row;
  if (entry === undefined || entry.Key !== key || (!snapshot && entry.ModifyIndex !== index))
    throw new Error(`malformed ${event} event: ${data}`);
  return { kind: snapshot ? "snapshot-row" : "change", row: toRow(entry, prefix) };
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

  /** Rejects on a malformed event. */
  async run(signal: AbortSignal): Promise<void> {
    const { addresses, firstAgent, prefix, isRoaming, rng } = this.#deps;
    for (let agent = firstAgent; !signal.aborted; agent = 1 + rng.below(addresses.length)) {
      this.#events.push({ kind: "connect", agent });
      let previousId = "";
      for await (const event of this.#connect(agent, signal)) {
        const hasId = event.id !== "" && event.id !== previousId;
        previousId = event.id;
        if (hasId) this.#lastId = event.id;
        this.#events.push({ ...parseEvent(event, prefix), ...(hasId ? { id: this.position } : {}) });
        if (isRoaming && rng.chance(1, roamingEvents)) break;
      }
      if (!signal.aborted) await Bun.sleep(rng.below(reconnectMs));
    }
  }

  /** Reports a failed connection as an `error` event. */
  async *#connect(agent: number, signal: AbortSignal): AsyncGenerator<ServerEvent> {
    const { addresses, prefix, folder } = this.#deps;
    const url = `http://${addresses[agent - 1]}:${httpPort}/v1/stream?topic=kv:${prefix}${folder}`;
    const closing = new AbortController();
    try {
      const response = await fetch(url, {
        headers: this.#lastId === "" ? {} : { "Last-Event-ID": this.#lastId },
        signal: AbortSignal.any([signal, closing.signal]),
        keepalive: false,
      });
      if (!response.ok || response.body === null) throw new Error(await response.text());
      yield* serverEvents(response.body);
    } catch (error) {
      if (!signal.aborted) yield { event: "error", data: messageOf(error), id: "" };
    } finally {
      closing.abort();
    }
  }
}
