/** Sources for cluster peering. */
import type { Reading, ReadOptions } from "../../../client/http/http-client.ts";
import { peeringList, readPeering, type PeeringRow } from "../../../client/peering/peerings.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { listOf } from "../../../client/json/reader.ts";
import { read } from "../../../client/http/indexed-read.ts";
import {
  toNodeSummary,
  toServiceSummary,
  type NodeSummary,
  type ServiceSummary,
} from "../../../client/catalog/rows.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { AgentApi, Source } from "../live.ts";

/** Poll interval, shorter than the peer's heartbeat interval. */
const pollIntervalMs = 5_000;

/** Drops the index, because heartbeats change the response without advancing it. */
async function withoutIndex<T>(reading: Promise<Reading<T>>): Promise<Reading<T>> {
  return { ...(await reading), index: "0" };
}

/** All peerings. They have no topic, because their timestamps change constantly. */
export const peerings: Source<readonly PeeringRow[]> = {
  key: "peerings",
  needs: [{ Resource: "peering" }],
  topics: [],
  pollIntervalMs,
  read: (agent, options) => withoutIndex(peeringList(agent, options)),
};

export function peeringOf(name: string): Source<PeeringRow> {
  return {
    key: `peering:${name}`,
    needs: [{ Resource: "peering" }],
    topics: [],
    pollIntervalMs,
    read: (agent, options) => withoutIndex(readPeering(agent, name, options)),
  };
}

/** Checks if there are no peerings. This is cheaper than listing imported services. */
async function hasNoPeerings(agent: AgentApi, options: ReadOptions): Promise<boolean> {
  try {
    return (await peeringList(agent, options)).value.length === 0;
  } catch (error) {
    const problem = problemOf(error)?.kind;
    // A token without peering:read may still read imported services.
    if (problem === "denied") return false;
    if (problem === "absent") return true;
    throw error;
  }
}

/** Lists the services imported from `peer`, or from all peers for "". */
export function importedServices(peer: string): Source<readonly ServiceSummary[]> {
  const wanted = peer === "" ? { filter: 'Node.PeerName != ""' } : { peer };
  const request = { ...apiRoute("GET /v1/internal/ui/services"), query: { summary: "", ...wanted } };
  return {
    key: `imported:${peer}`,
    needs: [{ Resource: "service" }, { Resource: "node" }],
    topics: [],
    pollIntervalMs,
    read: async (agent, options) => {
      if (peer === "" && (await hasNoPeerings(agent, options))) return { value: [], index: "0" };
      return read(agent, request, { ...options, to: listOf(toServiceSummary) });
    },
  };
}

/** Nodes imported from all peers. */
export const importedNodes: Source<readonly NodeSummary[]> = {
  key: "imported nodes",
  topics: [],
  pollIntervalMs,
  read: async (agent, options) => {
    if (await hasNoPeerings(agent, options)) return { value: [], index: "0" };
    const request = {
      ...apiRoute("GET /v1/internal/ui/nodes"),
      query: { summary: "", filter: 'PeerName != ""' },
    };
    return read(agent, request, { ...options, to: listOf(toNodeSummary) });
  },
};
