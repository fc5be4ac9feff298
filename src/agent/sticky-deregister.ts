/**
 * Sticky deregistration: a user event makes an agent drop its local registration, so that anti-entropy does not restore
 * it to the catalog.
 *
 * The event's filter targets one node. Consul agents store it as an ordinary user event. An unreachable agent receives
 * it when it returns, if the gossip pool still has it. It then keeps a registration that is newer than the request.
 */
import type { Log } from "../lib/log.ts";
import type { EventDelay } from "../ports/user-events.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { decodeRemoval, encodeRemoval, filterOfNode, type Removal } from "../wire/gossip/deregister-event.ts";
import { deregisterEvent } from "../wire/gossip/serf-user-events.ts";
import type { EventInput, UserEvent } from "./events.ts";
import { qualifiedId } from "../domain/qualified-name.ts";

/** A service with its checks, or a check, on a node. */
export interface DeregisterTarget extends Removal {
  readonly Node: string;
}

/** Builds the event for a node's agent. Throws `RpcError` for a whole node, which a live agent always re-registers. */
export function buildDeregisterEvent({
  Node,
  ServiceID,
  CheckID,
  Namespace = "",
  RequestedAt = 0,
}: DeregisterTarget): EventInput {
  if (ServiceID === "" && CheckID === "") {
    throw new RpcError(
      "A node cannot be deregistered permanently while its agent is alive: specify a service or a check",
    );
  }
  return {
    Name: deregisterEvent,
    Payload: encodeRemoval({ ServiceID, CheckID, Namespace, ...(RequestedAt > 0 && { RequestedAt }) }),
    NodeFilter: filterOfNode(Node),
    ServiceFilter: "",
    TagFilter: "",
  };
}

/** Removes local registrations, unless they were made after `untilMs`. */
export interface Registrations {
  /** Dates all further registrations after `wallMs`. */
  advanceTime(wallMs: number): void;
  removeService(id: string, untilMs: number): Promise<void>;
  removeCheck(id: string, untilMs: number): Promise<void>;
}

/** Removes the service or check that the event names, if it exists. Never rejects. */
export async function handleDeregisterEvent(
  registrations: Registrations,
  log: Log,
  { Payload, ID, delay }: UserEvent & { readonly delay?: EventDelay | undefined },
): Promise<void> {
  const about = { event_id: ID };
  try {
    const { ServiceID, CheckID, Namespace, RequestedAt } = decodeRemoval(Payload);
    if (delay === "beforeJoin" && RequestedAt === undefined) return;

    // Each later join replays the event. It must then spare what follows now, also if the requester's clock is ahead.
    if (RequestedAt !== undefined) registrations.advanceTime(RequestedAt);

    // An event that arrives at once does not depend on the clocks of two hosts.
    const untilMs = delay === undefined ? Infinity : (RequestedAt ?? Infinity);
    log.info("deregistering in response to an event", { ...about, service: ServiceID, check: CheckID });
    if (ServiceID !== "") await registrations.removeService(qualifiedId(Namespace, ServiceID), untilMs);
    else if (CheckID !== "") await registrations.removeCheck(qualifiedId(Namespace, CheckID), untilMs);
  } catch (error) {
    log.error("failed to deregister in response to an event", { ...about, error: String(error) });
  }
}
