/**
 * Diagnoses upstream connectivity from Envoy's admin data.
 *
 * The JSON is Envoy's and has no struct here, so its fields are read by hand.
 */
import { textField, toList, toRecord } from "../../client/json/shape.ts";
import type { EnvoyDump, Filter } from "./dump.ts";
import { clustersOf, outboundListener, upstreamOf } from "./upstreams.ts";

/** Result of one check. */
export interface Finding {
  readonly isGood: boolean;
  readonly text: string;
  /** Suggested fixes. */
  readonly advice: readonly string[];
}

const good = (text: string): Finding => ({ isGood: true, text, advice: [] });
const bad = (text: string, advice: readonly string[]): Finding => ({ isGood: false, text, advice });

const agentLog = "Check the log of the agent that configures this proxy";
const unknownAdvice = [
  "Check that the upstream is registered, and list this proxy's upstreams: `troubleshoot upstreams`",
  "With a transparent proxy: check that an intention allows this service to reach the upstream",
  agentLog,
];
const unhealthyAdvice = [
  "Check that instances of the upstream and their proxies are registered and healthy",
  "Check the spelling of the upstream's name in this proxy's registration",
];

/** Advice for an upstream in a peer cluster. */
const peerAdvice = "Check that the peer cluster exports the service and has a healthy mesh gateway";
const isPeerCluster = (cluster: string): boolean => cluster.includes(".external.");

/** Checks the `/certs` response for expiry at `nowMs`. */
export function checkCertificates(response: unknown, nowMs: number): readonly Finding[] {
  const certificates = toList(toRecord(response)["certificates"]).map((one) => toRecord(one));
  if (certificates.length === 0) return [bad("No certificates found", [agentLog])];
  const expired = (member: string): boolean =>
    certificates
      .flatMap((one) => toList(one[member]))
      .some((one) => Date.parse(textField(toRecord(one), "expiration_time")) < nowMs);
  const findings = [
    ...(expired("ca_cert") ? [bad("CA certificate is expired", [agentLog])] : []),
    ...(expired("cert_chain") ? [bad("Certificate chain is expired", [agentLog])] : []),
  ];
  return findings.length === 0 ? [good("Certificates are valid")] : findings;
}

/** Checks the `/stats` counters of rejected configs and failed connections. */
export function checkCounters(rejected: unknown, failed: unknown): readonly Finding[] {
  const rejections = sumOf(rejected);
  const text = `Envoy has ${rejections} rejected configurations`;
  return [
    rejections === 0 ? good(text) : bad(text, [agentLog]),
    good(`Envoy has detected ${sumOf(failed)} connection failure(s)`),
  ];
}

function sumOf(response: unknown): number {
  const values = toList(toRecord(response)["stats"]).map((one) => Number(toRecord(one)["value"] ?? 0));
  return values.reduce((sum, value) => sum + value, 0);
}

/** Selects an upstream by name, or by address for a transparent proxy. */
export type UpstreamSelector =
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "address"; readonly address: string };

/** Checks the path from an upstream's listener to healthy endpoints. `health` is the `/clusters` response. */
export function checkUpstream(
  dump: EnvoyDump,
  health: unknown,
  wanted: UpstreamSelector,
): readonly Finding[] {
  const name = JSON.stringify(wanted.kind === "name" ? wanted.name : wanted.address);
  const filters = filtersTo(dump, wanted);
  if (filters.length === 0) return [bad(`No listener for upstream ${name}`, unknownAdvice)];
  const findings = [good(`Listener for upstream ${name} found`)];
  const routes = filters.filter(({ route }) => route !== "");
  if (routes.some(({ route }) => !dump.routes.has(route))) {
    findings.push(bad(`No route for upstream ${name}`, unknownAdvice));
  } else if (routes.length > 0) findings.push(good(`Route for upstream ${name} found`));
  const clusters = [...new Set(filters.flatMap((filter) => clustersOf(dump, filter)))];
  if (clusters.length === 0) findings.push(bad("No clusters found on route or listener", unknownAdvice));
  const healthy = healthyClusters(health);
  for (const cluster of clusters) findings.push(...checkCluster(dump, { name, cluster, healthy }));
  return findings.every(({ isGood }) => isGood)
    ? [...findings, good("Upstream resources are valid")]
    : findings;
}

function filtersTo(dump: EnvoyDump, wanted: UpstreamSelector): readonly Filter[] {
  if (wanted.kind === "name") {
    const listener = dump.listeners.find((one) => upstreamOf(one) === wanted.name);
    return (listener?.chains ?? []).flatMap(({ filters }) => filters);
  }
  const chains = outboundListener(dump)?.chains ?? [];
  return chains
    .filter(({ addresses }) => addresses.includes(wanted.address))
    .flatMap(({ filters }) => filters);
}

function checkCluster(
  dump: EnvoyDump,
  {
    name,
    cluster,
    healthy,
  }: { readonly name: string; readonly cluster: string; readonly healthy: ReadonlySet<string> },
): readonly Finding[] {
  const found = dump.clusters.get(cluster);
  const quoted = JSON.stringify(cluster);
  if (found === undefined) return [bad(`No cluster ${quoted} for upstream ${name}`, unknownAdvice)];

  const findings = [good(`Cluster ${quoted} for upstream ${name} found`)];
  if (cluster.includes("passthrough~")) {
    return [
      ...findings,
      good(`Cluster ${quoted} is a passthrough cluster, skipping endpoint healthiness check`),
    ];
  }

  const isJoined = found.parts.length > 0;
  const ends = isJoined ? found.parts : [cluster];
  const what = `${isJoined ? "aggregate cluster" : "cluster"} ${quoted} for upstream ${name}`;
  if (ends.some((end) => healthy.has(end))) return [...findings, good(`Healthy endpoints for ${what} found`)];
  const advice = isPeerCluster(cluster) ? [peerAdvice, ...unhealthyAdvice] : unhealthyAdvice;
  return [...findings, bad(`No healthy endpoints for ${what}`, advice)];
}

/** Returns the clusters with at least one healthy endpoint. */
function healthyClusters(response: unknown): ReadonlySet<string> {
  const clusters = toList(toRecord(response)["cluster_statuses"]).map((one) => toRecord(one));
  const isUp = (host: unknown): boolean => {
    const status = toRecord(toRecord(host)["health_status"]);
    return status["eds_health_status"] === "HEALTHY" && status["failed_outlier_check"] !== true;
  };
  return new Set(
    clusters
      .filter((cluster) => toList(cluster["host_statuses"]).some(isUp))
      .map((cluster) => textField(cluster, "name")),
  );
}
