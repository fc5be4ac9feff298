/** Summarizes nodes for the web UI. */
import { consulService, gossipCheckId } from "../../domain/well-known-names.ts";
import type { NodeInfo } from "../structs/dump.ts";
import type { NodeState } from "../structs/node-state.ts";
import { countChecks } from "./checks.ts";

export function nodeState({ Node, Address, PeerName, Meta, Services, Checks }: NodeInfo): NodeState {
  const checks = Checks ?? [];
  const services = Services ?? [];
  return {
    Node,
    Address,
    PeerName,
    Meta,
    IsServer: services.some(({ ID, Service }) => ID === consulService && Service === consulService),
    AgentStatus: checks.find(({ CheckID }) => CheckID === gossipCheckId)?.Status ?? "",
    InstanceCount: services.length,
    ...countChecks(checks),
  };
}
