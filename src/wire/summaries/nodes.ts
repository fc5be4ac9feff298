/** Summarizes nodes for the web UI. */
import { consulService, gossipCheckId } from "../../domain/well-known-names.ts";
import type { NodeInfo } from "../structs/dump.ts";
import type { NodeState } from "../structs/node-state.ts";
import { countChecks } from "./checks.ts";
import { collectSliced, completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";

export function nodeState(node: NodeInfo): NodeState {
  return completeWork(summarizeNode(node));
}

/** Like `nodeState`, in steps. */
export function* summarizeNode({
  Node,
  Address,
  PeerName,
  Meta,
  Services,
  Checks,
}: NodeInfo): SlicedWork<NodeState> {
  const checks = Checks ?? [];
  const services = Services ?? [];
  const servers = yield* collectSliced(services, ({ ID, Service }) =>
    ID === consulService && Service === consulService ? ID : undefined,
  );
  const [AgentStatus = ""] = yield* collectSliced(checks, ({ CheckID, Status }) =>
    CheckID === gossipCheckId ? Status : undefined,
  );

  return {
    Node,
    Address,
    PeerName,
    Meta,
    IsServer: servers.length > 0,
    AgentStatus,
    InstanceCount: services.length,
    ...(yield* countChecks(checks)),
  };
}
