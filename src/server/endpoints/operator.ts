/** The `Operator.*` endpoints. Source: Consul's Operator service; protocol reference, RPC section 8. */
import { countsByKind, countsByName } from "../../state/catalog/service-counts.ts";
import { autopilotCommand } from "../../fsm/autopilot-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { getAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { describeExternalLog, type ConsensusServer, type ConsensusStatus } from "../../ports/consensus.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  operatorAutopilotState,
  operatorServerHealth,
  operatorTransferLeader,
  operatorUsage,
} from "../../wire/rpc/operator-methods.ts";
import type { ServiceUsage } from "../../wire/structs/operator-state.ts";
import { initializeAutopilot } from "../leader/autopilot/autopilot-config.ts";
import { healthReply, stateReply } from "../leader/autopilot/autopilot-reports.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../context.ts";
import { serverById } from "../known-servers.ts";
import type { Scope } from "../../state/store/scope.ts";
import { nodes, services, nodesIndex, servicesIndex } from "../../state/catalog/tables.ts";

const raftConfiguration = endpoint({
  method: methods.raftConfiguration,
  handle: async (server) => {
    const status = server.consensus.status();
    const view = server.autopilot.view;
    return {
      Index: status.configurationIndex,
      ExternalLog: describeExternalLog(status),
      Servers: status.servers.map((one) => {
        const member = serverById(server.pool, one.id)?.member;
        return {
          ID: one.id,
          Node: member?.name ?? "(unknown)",
          Address: one.address,
          Leader: isLeader(status, one),
          ProtocolVersion: member === undefined ? "unknown" : (member.tags["raft_vsn"] ?? ""),
          Voter: one.voter,
          LastIndex: view?.servers.get(one.id)?.stats.lastIndex ?? 0,
        };
      }),
    };
  },
});

function isLeader(status: ConsensusStatus, { id, address }: ConsensusServer): boolean {
  return status.leaderId === undefined ? status.leaderAddress === address : status.leaderId === id;
}

const removePeerByAddress = endpoint({
  method: methods.raftRemovePeerByAddress,
  handle: async (server, request) => {
    const found = server.consensus.status().servers.find(({ address }) => address === request.Address);
    if (found === undefined) throw unknownPeer("address", request.Address);
    return removePeer(server, found.id);
  },
});

const removePeerById = endpoint({
  method: methods.raftRemovePeerById,
  handle: async (server, request) => {
    const found = server.consensus.status().servers.find(({ id }) => id === request.ID);
    if (found === undefined) throw unknownPeer("id", request.ID);
    return removePeer(server, found.id);
  },
});

function unknownPeer(by: "address" | "id", value: string): RpcError {
  return new RpcError(`${by} ${JSON.stringify(value)} was not found in the Raft configuration`);
}

async function removePeer(server: ServerContext, id: string): Promise<Record<string, never>> {
  await server.autopilot.removeServer(id);
  server.log.warn("Removed Raft peer", { id });
  return {};
}

const transferLeader = endpoint({
  method: operatorTransferLeader,
  handle: async (server, { ID: id }) => {
    const { settings, consensus } = server;
    const { servers } = consensus.status();
    if (id !== "" && !servers.some((one) => one.id === id)) {
      throw new RpcError(`Could not find address for server id ${id}`);
    }
    if (id === settings.nodeId) throw new RpcError("cannot transfer leadership to itself");
    if (servers.some((one) => one.id === id && !one.voter)) {
      throw new RpcError(`cannot transfer leadership to server ${id}: it is not a voter`);
    }
    if (!servers.some((one) => one.voter && one.id !== settings.nodeId)) {
      throw new RpcError("cannot find peer");
    }
    await consensus.transferLeadership(id === "" ? undefined : id);
    return { Success: true };
  },
});

const getConfiguration = endpoint({
  method: methods.autopilotGetConfiguration,
  handle: async (server, _request, { scope }) => {
    // Return the defaults even if the first leader has not stored them yet.
    if (server.consensus.status().role === "leader") {
      await initializeAutopilot({ consensus: server.consensus, scope }, server.initialAutopilot);
    }
    return getAutopilotConfig(scope) ?? server.initialAutopilot;
  },
});

const setConfiguration = endpoint({
  method: methods.autopilotSetConfiguration,
  handle: async ({ consensus, initialAutopilot }, request, { scope }) => {
    // The log cannot create the row conditionally, so a first leader's defaults could otherwise follow this write.
    await initializeAutopilot({ consensus, scope }, initialAutopilot);
    return propose(consensus, autopilotCommand, request);
  },
});

const health = endpoint({
  method: operatorServerHealth,
  handle: async (server) => healthReply(await server.autopilot.freshView()),
});

const state = endpoint({
  method: operatorAutopilotState,
  handle: async (server) => stateReply(await server.autopilot.freshView()),
});

const usage = endpoint({
  method: operatorUsage,
  handle: async (server, request, caller) => {
    const { settings } = server;
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: scope.maxIndex(nodesIndex, servicesIndex),
      value: countUsage(scope),
    }));
    return { Usage: { [settings.datacenter]: value }, ...meta };
  },
});

const meshKinds = ["connect-proxy", "mesh-gateway", "terminating-gateway", "ingress-gateway", "api-gateway"];

/** Counts services, instances and nodes. O(namespaces). */
export function countUsage(scope: Scope): ServiceUsage {
  const kinds = new Map(["connect-native", ...meshKinds].map((kind) => [kind, 0]));
  let names = 0;
  let instances = 0;
  for (const one of namespaceScopes(scope)) {
    names += countsByName.read(one).size;
    instances += services.scan(one).size;
    for (const [kind, count] of countsByKind.read(one).entries()) {
      kinds.set(kind, (kinds.get(kind) ?? 0) + count);
    }
  }
  const { "": billable = 0, ...mesh } = Object.fromEntries(kinds);
  return {
    Services: names,
    ServiceInstances: instances,
    ConnectServiceInstances: mesh,
    BillableServiceInstances: billable,
    Nodes: nodes.scan(scope).size,
  };
}

export const operatorEndpoints: readonly AnyEndpoint[] = [
  raftConfiguration,
  removePeerByAddress,
  removePeerById,
  transferLeader,
  getConfiguration,
  setConfiguration,
  health,
  state,
  usage,
];
