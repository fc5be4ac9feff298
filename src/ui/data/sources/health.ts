/** Sources for services, nodes and health checks. */
import {
  nodeChecks,
  nodeInfo,
  nodeSummaries,
  serviceInstances,
  serviceSummaries,
  failingChecks,
} from "../../../client/catalog/health.ts";
import {
  toCheck,
  toInstance,
  toNodeSummary,
  toServiceSummary,
  type Check,
  type Instance,
  type NodeInfo,
  type NodeSummary,
  type ServiceSummary,
} from "../../../client/catalog/rows.ts";
import type { Reading } from "../../../client/http/http-client.ts";
import type { Need, Source } from "../live.ts";
import { applyTo } from "./rows.ts";

/** Drops the rows imported from peers, which the responses include but the topics do not cover. */
function onlyLocal<Row extends { readonly PeerName: string }>(
  reading: Reading<readonly Row[]>,
): Reading<readonly Row[]> {
  return { ...reading, value: reading.value.filter(({ PeerName }) => PeerName === "") };
}

/** Summaries of all local services, sorted by name. */
export const services: Source<readonly ServiceSummary[]> = {
  key: "services",
  needs: [{ Resource: "service" }, { Resource: "node" }],
  topics: ["services"],
  read: async (agent, options) => onlyLocal(await serviceSummaries(agent, options)),
  apply: applyTo({ to: toServiceSummary, cursorOf: ({ Name }) => Name, cursorOfChange: ({ key }) => key }),
};

/** Summaries of all local nodes, sorted by name. */
export const nodes: Source<readonly NodeSummary[]> = {
  key: "nodes",
  needs: [{ Resource: "node" }],
  topics: ["nodes"],
  read: async (agent, options) => onlyLocal(await nodeSummaries(agent, options)),
  apply: applyTo({ to: toNodeSummary, cursorOf: ({ Node }) => Node, cursorOfChange: ({ key }) => key }),
};

const cursorOfChange = ({ node = "", key }: { readonly node?: string; readonly key: string }): string =>
  `${node}\u0000${key}`;

/** All checks that are not passing. */
export const nonPassingChecks: Source<readonly Check[]> = {
  key: "checks:not-passing",
  needs: [{ Resource: "service" }, { Resource: "node" }],
  topics: ["checks:not-passing"],
  read: failingChecks,
  apply: applyTo({
    to: toCheck,
    cursorOf: ({ Node, CheckID }) => cursorOfChange({ node: Node, key: CheckID }),
    cursorOfChange,
  }),
};

/** Reading an imported object takes the permission for all names. */
export const segmentOf = (name: string, peer: string): string => (peer === "" ? name : "");

function needsOfNode(name: string, peer: string): readonly Need[] {
  return [{ Resource: "node", Segment: segmentOf(name, peer) }, { Resource: "service" }];
}

/** Lists the instances of a service. Imported services have no topic. */
export function instancesOf(service: string, peer: string): Source<readonly Instance[]> {
  const topic = `health:${service}`;
  return {
    key: `${topic} ${peer}`,
    needs: [{ Resource: "service", Segment: segmentOf(service, peer) }, { Resource: "node" }],
    topics: peer === "" ? [topic] : [],
    read: (agent, options) => serviceInstances(agent, service, { ...options, peer }),
    apply: applyTo({
      to: toInstance,
      cursorOf: ({ Node, Service }) => cursorOfChange({ node: Node.Node, key: Service.ID }),
      cursorOfChange,
    }),
  };
}

/** The topic `nodes` would miss a check's output and a service's tags. Imported nodes have no topic. */
function changesOfNode(name: string, peer: string): Pick<Source<unknown>, "topics" | "concerns"> {
  const wanted = name.toLowerCase();
  return {
    topics: peer === "" ? ["catalog", "checks:any"] : [],
    concerns: ({ node, key }) => (node || key).toLowerCase() === wanted,
  };
}

/** Reads a node with its services and checks. */
export function nodeOf(name: string, peer = ""): Source<NodeInfo> {
  return {
    key: `node:${JSON.stringify([name, peer])}`,
    needs: needsOfNode(name, peer),
    ...changesOfNode(name, peer),
    read: (agent, options) => nodeInfo(agent, name, { ...options, peer }),
  };
}

/** Lists the node and service checks of a node, with their last transition times. */
export function checksOf(name: string, peer = ""): Source<readonly Check[]> {
  return {
    key: `checks of ${JSON.stringify([name, peer])}`,
    needs: needsOfNode(name, peer),
    ...changesOfNode(name, peer),
    read: (agent, options) => nodeChecks(agent, name, { ...options, peer }),
  };
}
