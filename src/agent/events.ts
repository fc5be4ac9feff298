/**
 * User events: fired through a server, received by gossip, and buffered for listing.
 *
 *     fire ── Internal.EventFire ──▶ a server ── gossip ──▶ every agent: stores it if the filters match
 *
 * Source: protocol reference, gossip-serf section 10; Consul's agent.
 */
import * as codes from "../domain/errors/codes.ts";
import { DecodeError } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import { GoRegexp } from "../lib/go/regexp.ts";
import type { EventDelay, PoolEvent, UserEventPool } from "../ports/user-events.ts";
import {
  decodeUserEvent,
  deregisterEvent,
  encodeUserEvent,
  newLeaderEvent,
  userEventPrefix,
  type UserEventWire,
} from "../wire/gossip/serf-user-events.ts";
import { internalEventFire } from "../wire/rpc/gossip-methods.ts";
import { RpcError, type Rpc } from "../wire/rpc/method.ts";
import { EventFireRequest } from "../wire/structs/gossip.ts";
import type { NodeService } from "../wire/definitions/service.ts";

const eventsMax = 256;
const eventVersion = 1;
/** Prefix of Consul's internal and user events. Other Serf events are ignored. */
const ownPrefix = "consul:";
/** Event that requests a remote exec job. Disabled on most agents. */
const remoteExecName = "_rexec";

/** An event in the HTTP API's format. `LTime` is 0 until it is received by gossip. */
export interface UserEvent extends UserEventWire {
  readonly LTime: number;
}

export type EventInput = Pick<UserEvent, "Name" | "Payload" | "NodeFilter" | "ServiceFilter" | "TagFilter">;

/** Where to fire an event. */
export interface EventTarget {
  readonly datacenter: string;
  readonly token: string;
}

/** Broadcasts an event. `payload` is the whole encoded event, and `name` is the user's name for it. */
export type BroadcastEvent = (
  event: { readonly name: string; readonly payload: Uint8Array },
  target: EventTarget,
) => Promise<void>;

/** Broadcasts events through any server, since gossip does the distribution. */
export function broadcastViaServer(rpc: Rpc): BroadcastEvent {
  return async ({ name, payload }, { datacenter, token }) => {
    const about = { Datacenter: datacenter, Name: name, Payload: payload, Token: token };
    await rpc.call(internalEventFire, EventFireRequest.make({ ...about, AllowStale: true }));
  };
}

/** Broadcasts events locally, for an agent that is alone in its datacenter. */
export function broadcastLocally(
  pool: Pick<UserEventPool, "userEvent">,
  ownDatacenter: string,
): BroadcastEvent {
  return async ({ name, payload }, { datacenter }) => {
    if (datacenter !== ownDatacenter) throw new RpcError(codes.noPathToDatacenter.text);
    pool.userEvent(`${userEventPrefix}${name}`, payload);
  };
}

export interface EventLogDeps {
  readonly nodeName: string;
  readonly uuid: () => string;
  readonly log: Log;
  readonly spread: BroadcastEvent;
  /** Services of this agent. */
  readonly services: () => readonly NodeService[];
  /** Handles an event that asks this agent to remove a registration. */
  readonly deregister: (event: UserEvent, delay: EventDelay | undefined) => void;
  /** Handles a remote exec event. Absent if remote exec is disabled. */
  readonly remoteExec?: ((event: UserEvent) => void) | undefined;
  /** Called when a new leader announces itself. */
  readonly newLeader: () => void;
}

export class EventLog {
  readonly #deps: EventLogDeps;
  readonly #events: UserEvent[] = [];
  readonly #watchers = new Set<() => void>();

  constructor(deps: EventLogDeps) {
    this.#deps = deps;
  }

  /** Subscribes to a pool's events until disposed. */
  follow(pool: Pick<UserEventPool, "onUserEvent">): Disposable {
    return pool.onUserEvent((event) => this.received(event));
  }

  /** Broadcasts an event and returns it, with `LTime` 0. Rejects with `RpcError`. */
  async fire(input: EventInput, target: EventTarget): Promise<UserEvent> {
    assertFilters(input);
    const event = { ...input, ID: this.#deps.uuid(), Version: eventVersion, LTime: 0 };
    await this.#deps.spread({ name: event.Name, payload: encodeUserEvent(event) }, target);
    return event;
  }

  /** Dispatches a gossip event. */
  received({ name, payload, lamportTime, delay }: PoolEvent): void {
    const { log, newLeader } = this.#deps;
    if (name === newLeaderEvent) {
      log.info("New leader elected", { payload: new TextDecoder().decode(payload) });
      newLeader();
    } else if (name.startsWith(userEventPrefix)) {
      const event = this.#decode(payload);
      // Servers authorize by the outer name, so the inner one must not be able to bypass that.
      const hasReservedName = event?.Name === deregisterEvent && name !== userEventPrefix + deregisterEvent;
      if (event !== undefined && !hasReservedName) this.receive({ ...event, LTime: lamportTime }, delay);
    } else if (name.startsWith(ownPrefix)) log.warn("Unhandled local event", { event: name });
  }

  /** Handles or stores a user event if its filters match this agent. */
  receive(event: UserEvent, delay?: EventDelay): void {
    const { log } = this.#deps;
    const about = { event_name: event.Name, event_id: event.ID };
    if (event.Version > eventVersion) {
      log.warn("Event version may have unsupported features", { version: event.Version, event: event.Name });
    }
    if (!this.#matchesFilters(event)) return;
    if (event.Name === remoteExecName) {
      if (this.#deps.remoteExec === undefined) {
        return log.info("ignoring remote exec event, disabled.", about);
      }
      return this.#deps.remoteExec(event);
    }
    if (event.Name === deregisterEvent) return this.#deps.deregister(event, delay);
    log.debug("new event", about);
    this.#events.push(event);
    if (this.#events.length > eventsMax) this.#events.shift();
    for (const fn of this.#watchers) fn();
  }

  /** Returns the events with this name, or all for "", oldest first. */
  list(name: string): readonly UserEvent[] {
    return name === "" ? [...this.#events] : this.#events.filter((event) => event.Name === name);
  }

  /** Returns the index of the last event, or 1. It is derived from the event's ID and is not monotonic. */
  indexOf(events: readonly UserEvent[]): bigint {
    const last = events.at(-1);
    return last === undefined ? 1n : eventIndex(last.ID);
  }

  /** Calls `fn` after each stored event, until disposed. */
  watch(fn: () => void): Disposable {
    this.#watchers.add(fn);
    return { [Symbol.dispose]: () => this.#watchers.delete(fn) };
  }

  #decode(payload: Uint8Array): UserEventWire | undefined {
    try {
      return decodeUserEvent(payload);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#deps.log.error("Failed to decode event", { error: error.message });
      return undefined;
    }
  }

  #matchesFilters(event: UserEvent): boolean {
    const { NodeFilter, ServiceFilter, TagFilter } = event;
    const node = this.#filter("node", NodeFilter, event);
    const service = this.#filter("service", ServiceFilter, event);
    const tag = this.#filter("tag", TagFilter, event);
    if (node === undefined || service === undefined || tag === undefined) return false;
    if (!node(this.#deps.nodeName)) return false;
    if (ServiceFilter === "") return true;
    return this.#deps
      .services()
      .some(({ ID, Tags }) => service(ID) && (TagFilter === "" || (Tags ?? []).some(tag)));
  }

  /** Compiles an event filter. Returns `undefined` for an invalid one, which matches nothing. */
  #filter(
    what: "node" | "service" | "tag",
    filter: string,
    { Name }: UserEvent,
  ): ((text: string) => boolean) | undefined {
    if (filter === "") return () => true;
    const regexp = GoRegexp.compileBounded(filter);
    if (!("problem" in regexp)) return (text) => regexp.test(text);
    const about = { filter, event: Name, error: regexp.problem };
    this.#deps.log.error(`Failed to parse ${what} filter for event`, about);
    return undefined;
  }
}

function assertFilters({ Name, NodeFilter, ServiceFilter, TagFilter }: EventInput): void {
  if (Name === "") throw new RpcError("User event missing name");
  if (TagFilter !== "" && ServiceFilter === "") {
    throw new RpcError("Cannot provide tag filter without service filter");
  }
  const filters = { node: NodeFilter, service: ServiceFilter, tag: TagFilter };
  for (const [what, pattern] of Object.entries(filters)) {
    if (pattern === "") continue;
    const regexp = GoRegexp.compileBounded(pattern);
    if ("problem" in regexp) throw new RpcError(`Invalid ${what} filter: ${regexp.problem}`);
  }
}

/** XORs the two halves of a UUID. An invalid ID yields 0. */
function eventIndex(id: string): bigint {
  const hex = id.replaceAll("-", "");
  if (!/^[0-9a-f]{32}$/i.test(hex)) return 0n;
  return BigInt(`0x${hex.slice(0, 16)}`) ^ BigInt(`0x${hex.slice(16)}`);
}
