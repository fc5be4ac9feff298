/** Sources for backups, certificates and the security checklist. They work without a leader. */
import * as wireBackup from "../../../wire/structs/backup.ts";
import * as wireConnectCa from "../../../wire/structs/connect-ca.ts";
import { toMetrics } from "../../../client/agent/metrics.ts";
import { agentSecurity, type SecurityPoint } from "../../../client/agent/security.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { instant, text, type Read } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { Gauges } from "../../model/cluster/certificates.ts";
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

const toBackup = pickOf(wireBackup.BackupStatus, { VerifiedAt: instant, MaxAge: text });

export const lastBackup: Source<Read<typeof toBackup>> = {
  key: "last-backup",
  topics: [],
  pollIntervalMs,
  read: (agent, options) =>
    read(agent, apiRoute("GET /v1/operator/backup"), { ...options, stale: true, to: toBackup }),
};

const toRoots = pickOf(wireConnectCa.CaRootList, { Roots: { Name: true, Active: true, NotAfter: instant } });

/** Root certificates of the service mesh. */
export const meshRoots: Source<Read<typeof toRoots>> = {
  key: "mesh-roots",
  topics: [],
  pollIntervalMs,
  read: (agent, options) =>
    read(agent, apiRoute("GET /v1/connect/ca/roots"), { ...options, stale: true, to: toRoots }),
};
