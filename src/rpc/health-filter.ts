/**
 * Drops unhealthy instances for agents of Consul 1.19 and newer, which ask the server to do so.
 *
 * The key `rpc.health_filter.field` adds a field to `knownFields`, or overrides one. The server that receives the
 * request filters the response, because a forwarded request loses the field.
 */
import type { Log } from "../lib/log.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { readRequestHeader } from "../wire/rpc/framing.ts";
import { healthServiceNodes } from "../wire/rpc/methods.ts";
import { any } from "../wire/schema/collections.ts";
import { struct } from "../wire/schema/struct.ts";
import type { IndexedCheckServiceNodes } from "../wire/structs/catalog.ts";
import { usableInstances } from "../wire/summaries/healthy.ts";

/** A field of `Health.ServiceNodes` requests. Any value but 0, `false` and "" drops critical instances. */
export interface HealthFilterField {
  /** "" for none. */
  readonly name: string;
  /** Values, as text, that drop instances in warning state too. */
  readonly passingValues: readonly string[];
}

/**
 * Source: the description of https://github.com/hashicorp/consul/pull/21098, which lists three modes: no filter,
 * without critical, only passing. Their numbers, 0 to 2, are inferred from that order.
 */
const knownFields: readonly HealthFilterField[] = [{ name: "HealthFilterType", passingValues: ["2"] }];

/** Bounds the log, since the caller chooses the values. */
const loggedValuesMax = 16;

export class HealthFilter {
  readonly #fields: readonly HealthFilterField[];
  readonly #log: Log;
  readonly #logged = new Set<string>();

  constructor(configured: HealthFilterField | undefined, log: Log) {
    this.#fields =
      configured === undefined || configured.name === "" ? knownFields : [configured, ...knownFields];
    this.#log = log;
  }

  /** Returns the field that this filter serves among the unknown fields of a request. */
  fieldIn(method: string, names: ReadonlySet<string>): HealthFilterField | undefined {
    return method === healthServiceNodes.name ? this.#fields.find(({ name }) => names.has(name)) : undefined;
  }

  /** Returns the filter for the response. `pair` is the request with its header. Throws `DecodeError`. */
  filterOf({ name, passingValues }: HealthFilterField, pair: Uint8Array): (reply: unknown) => unknown {
    const reader = new MsgpackReader(pair);
    readRequestHeader(reader);
    const value = struct("HealthFilter", { [name]: any }).decode(reader)[name];
    if (!value || typeof value === "object") return (reply) => reply;
    // Text could be a secret, if the configured name is wrong.
    if (typeof value !== "string") this.#logOnce(name, String(value));
    const onlyPassing = passingValues.includes(String(value));
    return (reply) => withoutUnhealthy(reply as IndexedCheckServiceNodes, onlyPassing);
  }

  #logOnce(field: string, value: string): void {
    if (this.#logged.size >= loggedValuesMax || this.#logged.has(value)) return;
    this.#logged.add(value);
    this.#log.info("filtering instances by health for a newer agent", { field, value });
  }
}

function withoutUnhealthy(reply: IndexedCheckServiceNodes, onlyPassing: boolean): IndexedCheckServiceNodes {
  return { ...reply, Nodes: reply.Nodes && usableInstances(reply, onlyPassing) };
}
