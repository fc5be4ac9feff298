/** Records and reads the status changes of checks. The time comes from the log, in each check's `LastTransition`. */
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { tenantsOf } from "../namespaces/node-tenants.ts";
import { instancesOf, services, checks, rowKey } from "./tables.ts";
import { foldName } from "../store/fold-name.ts";
import { healthHistoryLimits, HealthHistoryLog, type CheckOwner } from "./health-history-log.ts";
import { topic, type WatchTopic } from "../store/watch.ts";
import type { Scope } from "../store/scope.ts";
import { forEachEntry } from "../store/history-log.ts";
import { Cell } from "../store/cell.ts";
import { systemMetadata, getSystemMetadata } from "../cluster/system-metadata.ts";
import { healthRecordingKeys } from "../../domain/well-known-names.ts";

export type { CheckOwner };

/**
 * `permanent` keeps a check's outputs, as releases below feature level 16 do. In the mode `erasable`, a deregistration
 * erases them. Those releases take that mode for `off`, so their history is empty wherever they start to replay.
 */
export type RecordingMode = keyof typeof healthRecordingKeys | "off";

export const healthHistoryLog = new Cell("health-journal", "scope", () => new HealthHistoryLog());

/** Fires when transitions of any check may have been dropped, and when recording starts or ends. */
const rewrittenTopic = topic("transitions-rewritten");
const nodeTopic = (node: string): WatchTopic => topic("node-transitions", foldName(node));
/** Fires for the checks of the node itself only. */
const hostTopic = (node: string): WatchTopic => topic("host-transitions", foldName(node));
const serviceTopic = (service: string): WatchTopic => topic("service-transitions", foldName(service));

/** Selects transitions; "" matches all. Names ignore case. */
export interface TransitionQuery {
  /** Also selects the node checks of the nodes on which the service has an instance. */
  readonly service: string;
  readonly node: string;
}

export function recordingMode(scope: Scope): RecordingMode {
  if (getSystemMetadata(scope, healthRecordingKeys.permanent) !== undefined) return "permanent";
  return getSystemMetadata(scope, healthRecordingKeys.erasable) === undefined ? "off" : "erasable";
}

export function isRecordingHealth(scope: Scope): boolean {
  return recordingMode(scope) !== "off";
}

export function* shrinkHealthHistory(scope: Scope, bytesMax: number): SlicedWork<void> {
  yield* healthHistoryLog.write(scope).shrink(bytesMax);
  scope.fire(rewrittenTopic);
}

/** Follows a write of one of `healthRecordingKeys`. Discards a history that older servers lack. */
export function applyHealthRecording(scope: Scope, before: RecordingMode): void {
  const mode = recordingMode(scope);
  const hasGoneBack = before === "erasable" && mode === "permanent";
  if (mode === "off" || hasGoneBack) healthHistoryLog.write(scope).clear();
  scope.fire(rewrittenTopic);
}

/** Erases the outputs that one scope has recorded for an owner in the mode `erasable`. Reads no other transition. */
export function* eraseRecordedOutputs(scope: Scope, index: number, owner: CheckOwner): SlicedWork<void> {
  if (!healthHistoryLog.read(scope).hasErasable(owner)) return;
  const history = healthHistoryLog.write(scope);
  history.erasedIndex = index;
  yield* forEachEntry(yield* history.erase(owner), (transition) => notifyReaders(scope, transition));
}

/** Stores a check, and records a change of its status. */
export function putCheck(scope: Scope, index: number, check: HealthCheck): void {
  const key = rowKey(check.Node, check.CheckID);
  const before = checks.get(scope, key);
  if (before !== undefined && before.Status !== check.Status) recordTransition(scope, index, before, check);
  checks.replace(scope, { key, index, before, after: check });
}

/** Records that a stored check got another status. A check ID that moves to another service begins a new check. */
// oxlint-disable-next-line max-params -- store and index lead every change
function recordTransition(scope: Scope, Index: number, before: HealthCheck, after: HealthCheck): void {
  // The exporting cluster keeps the history of imported checks.
  if (scope.peerName !== "" || !isRecordingHealth(scope) || !hasSameOwner(before, after)) return;
  const { Node, CheckID, Name, ServiceID, ServiceName } = after;
  if (ServiceID === "" && scope.namespace === "") {
    for (const tenant of tenantsOf(scope, Node)) recordTransition(tenant, Index, before, after);
  }
  const change = { From: before.Status, To: after.Status, Output: truncated(after.Output) };
  const transition = {
    Node,
    CheckID,
    Name,
    ServiceID,
    ServiceName,
    ...change,
    Time: timeOf(scope, after),
    Index,
  };
  const history = healthHistoryLog.write(scope);
  const entry = recordingMode(scope) === "erasable" ? history.splitOutput(transition) : transition;
  if (history.append(entry)) scope.fire(rewrittenTopic);
  notifyReaders(scope, transition);
}

function notifyReaders(scope: Scope, { Node, ServiceID, ServiceName }: HealthTransition): void {
  scope.fire(nodeTopic(Node));
  if (ServiceID === "") scope.fire(hostTopic(Node));
  if (ServiceName !== "") scope.fire(serviceTopic(ServiceName));
}

/** A session check has no time of its own, but the command that destroys its session has a stamp. */
function timeOf(scope: Scope, { LastTransition }: HealthCheck): number {
  return LastTransition || (scope.keyStamp?.Time ?? 0);
}

function hasSameOwner(a: HealthCheck, b: HealthCheck): boolean {
  return (
    foldName(a.ServiceID) === foldName(b.ServiceID) && foldName(a.ServiceName) === foldName(b.ServiceName)
  );
}

/** Copies the start of a long output: a substring would keep all of it in memory. */
function truncated(output: string): string {
  const { outputBytes } = healthHistoryLimits;
  if (output.length * 3 <= outputBytes) return output;
  const bytes = new Uint8Array(outputBytes);
  const { read, written } = new TextEncoder().encodeInto(output, bytes);
  return read === output.length ? output : `${new TextDecoder().decode(bytes.subarray(0, written))}…`;
}

/** Returns the retained transitions that match, oldest first. */
export function transitionsOf(scope: Scope, query: TransitionQuery): HealthTransition[] {
  const history = healthHistoryLog.read(scope.unwatched("topicsOf covers the matching transitions"));
  for (const covering of topicsOf(scope, query)) scope.dependOn(covering);
  const matching = completeWork(history.filter(matcherOf(scope, query), Infinity));
  return completeWork(history.retained(matching)).map((entry) => history.withOutput(entry));
}

/** Returns the matching transitions from `index` on, oldest first. */
export function transitionsSince(scope: Scope, query: TransitionQuery, index: number): HealthTransition[] {
  const history = healthHistoryLog.read(scope);
  const recent = history.tail(({ Index }) => Index >= index);
  if (recent.length === 0) return recent;
  return recent.filter(matcherOf(scope, query)).map((entry) => history.withOutput(entry));
}

/** Returns the topics that cover the matching transitions. */
function topicsOf(scope: Scope, { service, node }: TransitionQuery): readonly WatchTopic[] {
  if (service === "") return [rewrittenTopic, node === "" ? healthHistoryLog.topic : nodeTopic(node)];
  return [rewrittenTopic, serviceTopic(service), ...Array.from(hostsOf(scope, service), hostTopic)];
}

/** Returns the query index of `transitionsOf`. The history has no table index, which older servers would not raise. */
export function transitionsIndex(scope: Scope, { service }: TransitionQuery): number {
  const history = healthHistoryLog.read(scope.unwatched("only changed content wakes the reader"));
  const started = scope.isDefault ? undefined : startIndex(scope);
  return Math.max(
    started ?? systemMetadata.lastIndex(scope),
    service === "" ? 0 : services.lastIndex(scope),
    history.last?.Index ?? 0,
    history.erasedIndex,
  );
}

/** Returns the index at which the current mode of recording was written. */
function startIndex(scope: Scope): number | undefined {
  const mode = recordingMode(scope);
  return mode === "off" ? undefined : systemMetadata.get(scope, healthRecordingKeys[mode])?.ModifyIndex;
}

function hostsOf(scope: Scope, service: string): ReadonlySet<string> {
  return new Set(instancesOf(scope, service).map(({ node }) => node));
}

function matcherOf(scope: Scope, query: TransitionQuery): (transition: HealthTransition) => boolean {
  const [service, node] = [foldName(query.service), foldName(query.node)];
  const hosts = service === "" ? undefined : hostsOf(scope, service);
  return ({ Node, ServiceID, ServiceName }) => {
    if (node !== "" && foldName(Node) !== node) return false;
    if (hosts === undefined || foldName(ServiceName) === service) return true;
    return ServiceID === "" && hosts.has(foldName(Node));
  };
}
