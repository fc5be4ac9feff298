/** Sources for the cluster's servers. All but `servers` work without a leader. */
import { agentMembers, type AgentMember } from "../../../client/agent/agent.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { clusterState, type ClusterState } from "../../../client/operator/servers.ts";
import { flag, listOf, maybe, number, objectOf, text, type Read } from "../../../client/json/reader.ts";
import type { Source } from "../live.ts";

/** Autopilot state. */
export const servers: Source<ClusterState> = { key: "servers", topics: [], read: clusterState };

const toReport = objectOf({ LastIndex: number, LastContact: text });
const toDiagnosis = objectOf({
  Leader: text,
  Voters: listOf(text),
  FailureTolerance: number,
  /** Healthy voters that the quorum cannot spare. */
  Critical: listOf(text),
  Findings: listOf(objectOf({ Severity: text, Fact: text, Remedy: text })),
  Servers: listOf(objectOf({ Name: text, Address: text, ReadReplica: flag, Report: maybe(toReport) })),
});
export type Diagnosis = Read<typeof toDiagnosis>;

/** Survey of the agent's own datacenter. Each read queries every server, so only the Cluster page uses it. */
export const diagnosis: Source<Diagnosis> = {
  key: "diagnosis",
  topics: [],
  read: (agent, options) => read(agent, { path: "/v1/agent/diagnose" }, { ...options, to: toDiagnosis }),
};

/** Gossip members of the agent's datacenter that are servers. Older agents ignore the filter. */
export const serverMembers: Source<readonly AgentMember[]> = {
  key: "server-members",
  topics: [],
  read: async (agent, options) => {
    const all = await agentMembers(agent, { ...options, filter: 'Tags["role"] == "consul"' });
    return { value: all.filter(({ Tags }) => Tags["role"] === "consul"), index: "0" };
  },
};
