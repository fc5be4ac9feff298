import { expect, test } from "bun:test";
import type { Codec } from "../../wire/schema/codec.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Node, TimedHealthCheck } from "../../wire/structs/catalog.ts";
import { NodeInfo } from "../../wire/structs/dump.ts";
import {
  CompiledDiscoveryChain,
  DiscoveryGraphNode,
  DiscoveryTarget,
} from "../../wire/structs/discovery-chain.ts";
import { Peering } from "../../wire/peering/structs.ts";
import { UserEvent } from "../../wire/structs/gossip.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { PreparedQuery } from "../../wire/structs/prepared-query.ts";
import { Session } from "../../wire/structs/session.ts";
import { NodeState } from "../../wire/structs/node-state.ts";
import { AutopilotServer, AutopilotState, GatewayService } from "../../wire/structs/operator-state.ts";
import { ServiceState, ServiceTopologyHttpResponse } from "../../wire/structs/service-summary.ts";
import type { Reader } from "../json/reader.ts";
import { toEvent } from "../agent/event.ts";
import {
  toChain,
  toChainNode,
  toChainTarget,
  toIntention,
  toLinkedService,
  toTopology,
} from "../mesh/rows.ts";
import { toPeering } from "../mesh/peerings.ts";
import { toQuery } from "./queries.ts";
import { toSession } from "../locks/session-list.ts";
import {
  otherServiceMembers,
  toCheck,
  toNode,
  toNodeInfo,
  toNodeSummary,
  toService,
  toServiceSummary,
} from "./rows.ts";
import { toClusterState, toServerState } from "../operator/servers.ts";

function namesOf({ form }: Codec<unknown>): readonly string[] {
  return form?.kind === "struct" ? form.members.map(({ name }) => name) : [];
}

test.each<readonly [string, Reader<object>, Codec<unknown>]>([
  ["a node", toNode, Node],
  ["a check", toCheck, TimedHealthCheck],
  ["a service", toService, NodeService],
  ["a line of a service", toServiceSummary, ServiceState],
  ["a line of a node", toNodeSummary, NodeState],
  ["a node with all that is on it", toNodeInfo, NodeInfo],
  ["a session", toSession, Session],
  ["a link to another cluster", toPeering, Peering],
  ["a prepared query", toQuery, PreparedQuery],
  ["an event", toEvent, UserEvent],
  ["a server", toServerState, AutopilotServer],
  ["the servers", toClusterState, AutopilotState],
  ["an intention", toIntention, Intention],
  ["a way of requests", toChain, CompiledDiscoveryChain],
  ["a step of it", toChainNode, DiscoveryGraphNode],
  ["an end of it", toChainTarget, DiscoveryTarget],
  ["a service behind a gateway", toLinkedService, GatewayService],
  ["the neighbours of a service", toTopology, ServiceTopologyHttpResponse],
])("%s has only names that the API has", (_, read, schema) => {
  const known = namesOf(schema);
  expect(Object.keys(read({})).filter((name) => !known.includes(name))).toEqual([]);
});

test("summarizes a full node dump", () => {
  const check = (CheckID: string, Status: string) => ({ CheckID, Status, Node: "n" });
  const node = toNodeSummary({
    Node: "n",
    Address: "10.0.0.1",
    Meta: null,
    Services: [{ Service: "consul" }, { Service: "web" }],
    Checks: [check("serfHealth", "critical"), check("a", "passing"), check("b", "warning")],
  });
  expect(node).toEqual({
    Node: "n",
    Address: "10.0.0.1",
    PeerName: "",
    Meta: {},
    IsServer: true,
    AgentStatus: "critical",
    InstanceCount: 2,
    ChecksPassing: 1,
    ChecksWarning: 1,
    ChecksCritical: 1,
    LastTransition: undefined,
  });
});

test("unknown service fields are kept, and shown unless empty", () => {
  const Locality = { Region: "eu", Zone: "a" };
  const service = toService({ ID: "web", Locality, Owner: "ops", Rank: 0, Ports: [], Spare: null });
  expect(service.Locality).toEqual(Locality);
  expect(otherServiceMembers(service)).toEqual({ Locality: '{"Region":"eu","Zone":"a"}', Owner: "ops" });
});

test("a type mismatch names the field", () => {
  expect(() => toNode({ Node: 1 })).toThrow("json: cannot unmarshal number into Node of type string");
});
