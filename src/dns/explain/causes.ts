/** Finds the causes of a missing answer by comparing the resolver's runs. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isDenial, originalText } from "../../domain/errors/match.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { gossipCheckId, isMaintenanceCheck } from "../../domain/well-known-names.ts";
import { concatSliced, filterSliced, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { DnsCause, type DnsCauseKind } from "../../wire/dns/explanation.ts";
import { rcode } from "../../wire/dns/message.ts";
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import { instanceId, isHealthy, markKeptAsPassing } from "../../wire/summaries/healthy.ts";
import { isImplicitTag, selectByTag } from "../implicit-tags.ts";
import type { Lookup } from "../lookup.ts";
import { isInDomain, type DnsSettings } from "../settings.ts";
import type { Run } from "./run.ts";

export interface Evidence {
  readonly settings: DnsSettings;
  readonly lookup: Lookup;
  /** The agent has neither a DNS token nor a default one. */
  readonly isAnonymous: boolean;
  /** With the DNS token, through the cache if the agent uses it. */
  readonly listener: Run;
  /** With the DNS token. */
  readonly uncached: Run;
  /** With the caller's token. The only source of names and texts. */
  readonly caller: Run;
}

const tagsMax = 20;
const omissionsMax = 100;

export function cause(Kind: DnsCauseKind, fields: Partial<DnsCause> = {}): DnsCause {
  return DnsCause.make({ ...fields, Kind });
}

/** An alias counts only if it leaves the agent's domain, since the client then follows it. */
export function resolves(settings: DnsSettings, { response }: Run): boolean {
  return response.answers.some(({ data }) => data.kind !== "CNAME" || !isInDomain(settings, data.target));
}

export function* findCauses(evidence: Evidence): SlicedWork<readonly DnsCause[]> {
  const { settings, listener, uncached, caller } = evidence;
  const causes = yield* excludedInstances(evidence);
  const failure = failureOf(evidence);
  if (failure !== undefined) causes.unshift(failure);
  const hasRecord = caller.response.answers.some(({ data }) => data.kind !== "CNAME");
  if (!hasRecord && caller.reads[0]?.error === undefined) {
    causes.push(...(yield* emptyCauses(evidence)));
  }

  const isStale =
    listener !== uncached &&
    (resolves(settings, listener) !== resolves(settings, uncached) ||
      (yield* servedIds(evidence, listener)).symmetricDifference(yield* servedIds(evidence, uncached)).size >
        0);
  if (isStale) causes.unshift(cause("stale-cache"));
  if (failure?.Kind !== "no-leader" && uncached.reads.some(({ lacksLeader }) => lacksLeader)) {
    causes.push(cause("no-leader"));
  }
  return causes.length > 0 || resolves(settings, listener) ? causes : [cause("lookup-failed")];
}

function tokenKind({ isAnonymous }: Evidence): DnsCauseKind {
  return isAnonymous ? "token-missing" : "token-denied";
}

/** Classifies the error of the lookup. The text of the DNS token's error stays here, since it may name that token. */
function failureOf(evidence: Evidence): DnsCause | undefined {
  const [own] = evidence.caller.reads;
  const [served] = evidence.uncached.reads;
  const error = own?.error ?? served?.error;
  if (error === undefined) {
    const isHidden = own?.node !== undefined && served?.node === undefined;
    return isHidden ? cause(tokenKind(evidence), { Node: own.node }) : undefined;
  }

  if (hasCode(error, codes.noPathToDatacenter)) return cause("unknown-datacenter");
  if (hasCode(error, codes.queryNotFound)) return cause("query-missing");
  if (hasCode(error, codes.noLeader, codes.noServers)) return cause("no-leader");
  if (hasCode(error, codes.aclNotFound)) {
    return cause(own?.error === undefined ? "token-deleted" : "query-token-deleted");
  }
  if (isDenial(error)) return cause(tokenKind(evidence));
  return cause("lookup-failed", { Detail: own?.error === undefined ? "" : originalText(error) });
}

/** Returns the instances that the name selects, healthy or not. */
export function* selected(
  { lookup }: Pick<Evidence, "lookup">,
  { reads }: Run,
): SlicedWork<readonly CheckServiceNode[]> {
  const lookups = lookup.kind === "role" ? reads : reads.slice(0, 1);
  const instances = yield* concatSliced(lookups.map(markKeptAsPassing));
  if (lookup.kind === "role") {
    return yield* filterSliced(instances, ({ Service }) => Service?.AI?.Role === lookup.role);
  }
  const isImplicit = lookup.kind === "service" && isImplicitTag(lookup.tag);
  return isImplicit ? yield* selectByTag(instances, lookup.tag) : instances;
}

/** The servers have already judged the instances of a prepared query. */
function* servedIds(evidence: Evidence, run: Run): SlicedWork<ReadonlySet<string>> {
  const { lookup, settings } = evidence;
  const ids = new Set<string>();
  yield* forEachSliced(yield* selected(evidence, run), (one) => {
    if (lookup.kind === "query" || isHealthy(one.Checks, settings.onlyPassing)) ids.add(instanceId(one));
  });
  return ids;
}

/** Returns a cause for each omission of an instance. The last of a kind also counts those beyond the limit. */
function* excludedInstances(evidence: Evidence): SlicedWork<DnsCause[]> {
  const { settings, caller, uncached } = evidence;
  const healthy = yield* servedIds(evidence, caller);
  const visible = new Set<string>();
  yield* forEachSliced(yield* selected(evidence, uncached), (one) => visible.add(instanceId(one)));
  const isComparable = uncached.reads[0]?.error === undefined;

  const byKind = new Map<DnsCauseKind, DnsCause[]>();
  const add = (kind: DnsCauseKind, { Node, Service }: CheckServiceNode, check?: HealthCheck): void => {
    const causes = byKind.getOrInsert(kind, []);
    const last =
      causes.splice(omissionsMax - 1)[0] ??
      cause(kind, {
        Node: Node?.Node ?? "",
        Namespace: Service?.Namespace ?? "",
        Service: Service?.Service ?? "",
        ServiceID: Service?.ID ?? "",
        CheckID: check?.CheckID ?? "",
        CheckStatus: check?.Status ?? "",
        IsNodeCheck: check?.ServiceID === "",
        Detail: check === undefined ? "" : check.Output || check.Notes,
      });
    causes.push({ ...last, Count: last.Count + 1 });
  };

  // A prepared query returns its instances in random order.
  const instances = yield* sortSliced(yield* selected(evidence, caller), byInstanceId);
  yield* forEachSliced(instances, (one) => {
    if (isComparable && !visible.has(instanceId(one))) add(tokenKind(evidence), one);
    if (healthy.has(instanceId(one))) return;
    const failing = (one.Checks ?? []).filter((check) => !isHealthy([check], settings.onlyPassing));
    for (const [kind, checks] of Map.groupBy(failing, kindOfCheck)) {
      add(kind, one, checks.find(({ Status }) => Status === "critical") ?? checks[0]);
    }
  });
  return [...byKind.values()].flat();
}

const byInstanceId = (a: CheckServiceNode, b: CheckServiceNode): number =>
  instanceId(a) < instanceId(b) ? -1 : 1;

function kindOfCheck(check: HealthCheck): DnsCauseKind {
  if (check.CheckID === gossipCheckId) return "node-failed";
  if (isDrainCheck(check)) return "drained";
  return isMaintenanceCheck(check.CheckID) ? "maintenance" : "unhealthy";
}

/** Explains a lookup that succeeded, but gave even the caller no record other than an alias. */
function* emptyCauses(evidence: Evidence): SlicedWork<readonly DnsCause[]> {
  const { lookup, caller } = evidence;
  const { answers, rcode: code } = caller.response;
  const alias = answers.findLast(({ data }) => data.kind === "CNAME")?.data;
  if (alias?.kind === "CNAME") return [cause("dangling-alias", { Detail: alias.target })];
  if (code === rcode.serverFailure) return [cause("lookup-failed")];
  if (lookup.kind === "invalid") return [cause("invalid-name")];
  if ((yield* servedIds(evidence, caller)).size > 0 || caller.reads[0]?.node !== undefined) {
    return [cause("no-records")];
  }
  if ((yield* selected(evidence, caller)).length > 0) return [];
  if (lookup.kind === "query") return [cause("query-empty")];
  if (lookup.kind === "address") return [cause(code === rcode.noError ? "no-records" : "invalid-name")];

  // After a miss, the resolver reads the service again without the tag.
  const untagged = lookup.kind === "service" ? (caller.reads.at(-1)?.Nodes ?? []) : [];
  const tags = new Set<string>();
  yield* forEachSliced(untagged, ({ Service }) => {
    for (const tag of Service?.Tags ?? []) if (tags.size < tagsMax) tags.add(tag);
  });
  return [untagged.length === 0 ? cause("not-found") : cause("wrong-tag", { Detail: [...tags].join(", ") })];
}
