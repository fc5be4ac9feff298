/** The state of each site. Its parts are read separately, so that a denied or absent one does not hide the others. */
import * as wireOperatorState from "../../wire/structs/operator-state.ts";
import * as wireResponses from "../../wire/api/responses.ts";
import type { MirrorState } from "../../domain/mirrors.ts";
import { anyNamespace } from "../../domain/namespaces.ts";
import { forEachConcurrent } from "../../lib/async/for-each-concurrent.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";
import { certificatesOf, type Certificate } from "../agent/certificates.ts";
import { agentVersion } from "../agent/version.ts";
import { failingChecks } from "../catalog/health.ts";
import { call } from "../http/api.ts";
import { StatusError } from "../http/errors.ts";
import { readText, type HttpClient } from "../http/http-client.ts";
import { problemOf } from "../http/problem.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { lagMsOf, listMirrors } from "../mirrors/mirrors.ts";
import { readBackup, readMeshRoots } from "../operator/safeguards.ts";
import { statusLeader } from "../operator/status.ts";
import { askAll, reasonOf, timedOut, type AskOptions, type SiteCall, type SiteOutcome } from "./ask-all.ts";
import { sumUpChecks, type FailingChecks } from "./failing.ts";
import type { Site } from "./site.ts";

export type Fact<Value> =
  | { readonly kind: "known"; readonly value: Value }
  /** The site lacks the feature: it runs Consul. */
  | { readonly kind: "unsupported" }
  | { readonly kind: "unknown"; readonly reason: string };

export interface MirrorSummary {
  /** `NAMESPACE/NAME` outside the default namespace. */
  readonly name: string;
  readonly state: MirrorState;
  readonly lagMs: number;
  /** The last known restore of its source from a snapshot; 0 if there is none. */
  readonly restoredAtMs: number;
  /** "" while it is healthy. */
  readonly error: string;
}

interface Facts {
  readonly servers: {
    readonly leaderName: string;
    readonly count: number;
    /** Node names. */
    readonly unhealthy: readonly string[];
    readonly failureTolerance: number;
  };
  /** Version of the agent at the site's address. */
  readonly version: string;
  /** With `isFiltered`, ACLs may have hidden more. */
  readonly checks: FailingChecks & { readonly isFiltered: boolean };
  /** Covers the site's namespace if the file sets one, and otherwise all namespaces. */
  readonly mirrors: readonly MirrorSummary[];
  /** The next to expire, of the mesh's CA and the agent's own; `undefined` if there is none. */
  readonly certificate: Certificate | undefined;
  /** The last verified backup; `undefined` if none was reported. */
  readonly backup: { readonly atMs: number; readonly maxAgeMs: number } | undefined;
}

export type FactName = keyof Facts;

export type SiteStatus = {
  /** Wall time of the reading. */
  readonly atMs: number;
  /** Raft address; "" if there is no leader. */
  readonly leader: string;
} & { readonly [Name in FactName]: Fact<Facts[Name]> };

interface Source {
  readonly client: HttpClient;
  readonly signal: AbortSignal;
  readonly atMs: number;
}

/** In the order of their requests, the most important first. */
const readers: { readonly [Name in FactName]: (source: Source) => Promise<Facts[Name]> } = {
  servers: readServers,
  checks: readChecks,
  mirrors: readMirrors,
  version: ({ client, signal }) => agentVersion(client, { signal }),
  backup: readLastBackup,
  certificate: readNextExpiry,
};
export const factNames = Object.keys(readers) as readonly FactName[];

/** Connections to one site. With two, 400 sites stay within the common limit of 1,024 open files. */
const connectionsMax = 2;
export const noLeader = "no leader";

interface StatusOptions extends AskOptions<SiteStatus> {
  /** Runs last at each site with a leader, within its timeout and its connections. It cannot change the status. */
  readonly alsoRead?: (site: Site, signal: AbortSignal) => Promise<void>;
}

/** A site has answered once it has named its leader, or said that it has none. */
export function siteStatuses(
  sites: readonly Site[],
  options: StatusOptions,
): Promise<readonly SiteOutcome<SiteStatus>[]> {
  return askAll<SiteStatus>(sites, (site, asked) => readStatus(site, asked, options), options);
}

async function readStatus(
  site: Site,
  { signal, setPartial }: SiteCall<SiteStatus>,
  { clock, alsoRead }: StatusOptions,
): Promise<SiteStatus> {
  const atMs = clock.wallMs();
  const { client } = site;
  const leader = await statusLeader(client, { signal });

  const pending = { kind: "unknown", reason: timedOut } as const;
  // Without a leader, a request for these would wait for an election.
  const fromLeader = leader === "" ? ({ kind: "unknown", reason: noLeader } as const) : pending;
  let status: SiteStatus = {
    atMs,
    leader,
    servers: fromLeader,
    mirrors: fromLeader,
    version: pending,
    checks: pending,
    certificate: pending,
    backup: pending,
  };
  setPartial(status);

  const names = factNames.filter((name) => status[name] === pending);
  const reads = names.map((name) => async (): Promise<void> => {
    const fact = await factOf<unknown>(site, readers[name]({ client, signal, atMs }));
    status = { ...status, [name]: fact };
    setPartial(status);
  });
  if (alsoRead !== undefined && leader !== "") reads.push(() => alsoRead(site, signal));
  await forEachConcurrent(reads, connectionsMax, async (read) => {
    if (!signal.aborted) await read();
  });
  return status;
}

export async function factOf<Value>(site: Site, reading: Promise<Value>): Promise<Fact<Value>> {
  try {
    return { kind: "known", value: await reading };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const kind = problemOf(error)?.kind;
    if (kind === "absent" || kind === "missing") return { kind: "unsupported" };
    return { kind: "unknown", reason: kind === "leaderless" ? noLeader : reasonOf(site, error) };
  }
}

const toHealth = pickOf(wireOperatorState.OperatorHealthReply, {
  FailureTolerance: true,
  Servers: { Name: true, Leader: true, Healthy: true },
});

async function readServers({ client, signal }: Source): Promise<Facts["servers"]> {
  const route = apiRoute("GET /v1/operator/autopilot/health");
  const reply = await client.request({ ...route, accept: [200, 429], signal });
  const body = (await readText(reply.body)).trim();
  // An unhealthy cluster answers 429 with the same JSON. A rate limit answers 429 with text.
  if (reply.status === 429 && !body.startsWith("{")) throw new StatusError(reply.status, body);
  const { FailureTolerance, Servers } = toHealth(parseExactJson(body));
  if (Servers.length === 0) throw new StatusError(reply.status, "autopilot has no state yet");
  return {
    leaderName: Servers.find(({ Leader }) => Leader)?.Name ?? "",
    count: Servers.length,
    unhealthy: Servers.filter(({ Healthy }) => !Healthy).map(({ Name }) => Name),
    failureTolerance: FailureTolerance,
  };
}

async function readChecks({ client, signal }: Source): Promise<Facts["checks"]> {
  const { value, isFiltered = false } = await failingChecks(client, { signal, stale: true });
  return { ...sumUpChecks(value), isFiltered };
}

async function readMirrors({ client, signal }: Source): Promise<Facts["mirrors"]> {
  const mirrors = await listMirrors(client, { signal, namespace: client.namespace ?? anyNamespace });
  return mirrors.map((mirror) => ({
    name: mirror.Namespace === "" ? mirror.Name : `${mirror.Namespace}/${mirror.Name}`,
    state: mirror.Status.State,
    lagMs: lagMsOf(mirror),
    restoredAtMs: Date.parse(mirror.Status.SourceRestoredAt ?? "") || 0,
    error: mirror.Status.LastError,
  }));
}

async function readLastBackup({ client, signal }: Source): Promise<Facts["backup"]> {
  const { VerifiedAt, MaxAge } = (await readBackup(client, { signal })).value;
  if (VerifiedAt === undefined) return undefined;
  return { atMs: VerifiedAt, maxAgeMs: tryParseGoDurationMs(MaxAge) ?? Infinity };
}

const toGauges = pickOf(wireResponses.AgentMetrics, { Gauges: true });
/** Bounds a gauge to the range of `Date`. */
const secondsMax = 1e12;

async function readNextExpiry({ client, signal, atMs }: Source): Promise<Facts["certificate"]> {
  const { Gauges } = await call(client, "GET /v1/agent/metrics", { signal, to: toGauges });
  const all = Gauges.filter(({ Value }) => Math.abs(Value) < secondsMax);
  const certificates = certificatesOf({ atMs, all }, await readRootExpiry(client, signal));
  // One that renews itself must not hide a later one that needs an operator.
  return certificates.find(({ health }) => health !== "passing") ?? certificates[0];
}

/** Returns `undefined` if the service mesh is off. */
async function readRootExpiry(client: HttpClient, signal: AbortSignal): Promise<number | undefined> {
  try {
    const { Roots } = (await readMeshRoots(client, { signal })).value;
    return Roots.find(({ Active }) => Active)?.NotAfter;
  } catch (error) {
    if (problemOf(error)?.kind === "absent") return undefined;
    throw error;
  }
}
