/** Sources for backups, certificates and the security checklist. They work without a leader. */
import { toMetrics } from "../../../client/agent/metrics.ts";
import { agentSecurity, type SecurityPoint } from "../../../client/agent/security.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { Gauges } from "../../../client/agent/certificates.ts";
import {
  readBackup,
  readMeshRoots,
  type Backup,
  type MeshRoots,
} from "../../../client/operator/safeguards.ts";
import type { Source } from "../live.ts";

const pollIntervalMs = 30_000;

export const securityChecklist: Source<readonly SecurityPoint[]> = {
  key: "security",
  topics: [],
  pollIntervalMs,
  read: async (agent) => ({ value: await agentSecurity(agent), index: "0" }),
};

/** Gauges of the agent's last metrics interval. */
export const gauges: Source<Gauges> = {
  key: "gauges",
  topics: [],
  pollIntervalMs,
  read: async (agent, options) => {
    const { value } = await read(agent, apiRoute("GET /v1/agent/metrics"), { ...options, to: toMetrics });
    return { value: { atMs: Date.now(), all: value.Gauges }, index: "0" };
  },
};

export const lastBackup: Source<Backup> = {
  key: "last-backup",
  topics: [],
  pollIntervalMs,
  read: readBackup,
};

/** Root certificates of the service mesh. */
export const meshRoots: Source<MeshRoots> = {
  key: "mesh-roots",
  topics: [],
  pollIntervalMs,
  read: readMeshRoots,
};
