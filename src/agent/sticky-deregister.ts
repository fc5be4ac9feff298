/**
 * Sticky deregistration: a user event makes an agent drop its local registration, so that anti-entropy does not restore
 * it to the catalog.
 *
 * The event's filter targets one node. Consul agents store it as an ordinary user event. An unreachable agent receives
 * it when it returns, if the gossip pool still has it.
 */
import type { Log } from "../lib/log.ts";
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
}: DeregisterTarget): EventInput {
  if (ServiceID === "" && CheckID === "") {
    throw new RpcError(
      "A node cannot be deregistered permanently while its agent is alive: specify a service or a check",
    );
  }
  return {
    Name: deregisterEvent,
    Payload: encodeRemoval({ ServiceID, CheckID, Namespace }),
    NodeFilter: filterOfNode(Node),
    ServiceFilter: "",
    TagFilter: "",
  };
}

/** Removes local registrations. */
export interface Registrations {
  removeService(id: string): Promise<void>;
  removeCheck(id: string): Promise<void>;
}

/** Removes the service or check that the event names, if it exists. Never rejects. */
export async function handleDeregisterEvent(
  registrations: Registrations,
  log: Log,
  { Payload, ID }: UserEvent,
): Promise<void> {
  const about = { event_id: ID };
  try {
    const { ServiceID, CheckID, Namespace } = decodeRemoval(Payload);
    log.info("deregistering in response to an event", { ...about, service: ServiceID, check: CheckID });
    if (ServiceID !== "") await registrations.removeService(qualifiedId(Namespace, ServiceID));
    else if (CheckID !== "") await registrations.removeCheck(qualifiedId(Namespace, CheckID));
  } catch (error) {
    log.error("failed to deregister in response to an event", { ...about, error: String(error) });
  }
}
