/** Sources for the cluster's servers. All but `servers` work without a leader. */
import { agentMembers, type AgentMember } from "../../../client/agent/members.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { clusterState, type ClusterState } from "../../../client/operator/servers.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { toDiagnosis, type Diagnosis } from "../../model/cluster/diagnosis.ts";
import type { Source } from "../live.ts";

/** Autopilot state. */
export const servers: Source<ClusterState> = {
  key: "servers",
  needs: [{ Resource: "operator" }],
  topics: [],
  read: clusterState,
};

/** Survey of the agent's own datacenter. Each read queries every server, so only the Cluster page uses it. */
export const diagnosis: Source<Diagnosis> = {
  key: "diagnosis",
  topics: [],
  read: (agent, options) => read(agent, apiRoute("GET /v1/agent/diagnose"), { ...options, to: toDiagnosis }),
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
