/**
 * Assigns external checks to monitors by rendezvous hashing. Every agent derives the same result from the catalog and
 * the list of monitors, and a monitor that joins or leaves moves only its own share.
 */
import { forEachSliced, mapSliced, type SlicedWork, filterSliced } from "../../lib/async/sliced-work.ts";
import { crc32 } from "../../lib/bytes/crc32.ts";
import { parseIp } from "../../lib/ip.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { HealthCheck, type Node } from "../structs/catalog.ts";
import { hasMeta, isLeaseCheck, leaseCheckId, pingCheckId, probedNodeMeta } from "./marks.ts";
import type { Monitors } from "./monitors.ts";
import { addressFilter } from "./networks.ts";
import { probeOf, type NetworkProbe } from "./probe.ts";
import { keyPart } from "../../lib/text/key-part.ts";

/** A probe from a check's definition, or the ping of a node's address. */
export type ExternalProbe = NetworkProbe | { readonly kind: "ping"; readonly target: string };

interface Candidate {
  /** For a ping without a result yet, a row with `ModifyIndex` 0. */
  readonly check: HealthCheck;
  readonly node: Node | undefined;
  /** The probe, or the reason why there is none. */
  readonly probe: ExternalProbe | string;
  readonly isLeased: boolean;
}

export interface Assignment extends Candidate {
  /** Node name of the monitor; "" if none runs the check. */
  readonly monitor: string;
  /** Explains an empty `monitor`. */
  readonly reason: string;
}

export interface ExternalCatalog {
  readonly nodes: readonly Node[];
  readonly checks: readonly HealthCheck[];
}

/** Identifies a check across nodes. */
export function checkKey({ Node: node, CheckID }: Pick<HealthCheck, "Node" | "CheckID">): string {
  return `${keyPart(lowerName(node))}\0${CheckID}`;
}

/**
 * Returns an assignment for each check that neither an agent nor a lease keeps up to date. The checks of nodes
 * belong to the default namespace.
 */
export function* assignChecks(
  catalog: ExternalCatalog,
  { monitors, hasEsm }: Monitors,
  namespace = "",
): SlicedWork<Assignment[]> {
  const all = monitors.map(({ Node: name, NodeMeta, AllowedNetworks }) => ({
    name,
    hash: hashOf(name),
    meta: NodeMeta ?? {},
    isAllowed: addressFilter(AllowedNetworks ?? []),
  }));

  const candidates = yield* filterSliced(
    yield* candidatesOf(catalog),
    ({ check }) => namespace === "" || check.ServiceID !== "",
  );
  const setting =
    namespace === "" ? "external_checks.enabled" : `"${namespace}" in external_checks.namespaces`;

  return yield* mapSliced(candidates, (candidate) => {
    const { check, node, probe, isLeased } = candidate;
    const unassigned = (reason: string): Assignment => ({ ...candidate, monitor: "", reason });
    if (typeof probe === "string") return unassigned(probe);
    if (hasEsm) return unassigned("consul-esm holds its leader lock, so agents stand back");
    if (all.length === 0) return unassigned(`no running agent has ${setting} and a sufficient token`);

    const willing = all.filter(({ meta }) => isLeased || (node !== undefined && hasMeta(node, meta)));
    if (willing.length === 0) {
      return unassigned(`the node lacks the metadata ${JSON.stringify(all[0]?.meta)}`);
    }

    const host = hostOf(probe);
    const able = parseIp(host) === undefined ? willing : willing.filter(({ isAllowed }) => isAllowed(host));
    if (able.length === 0) {
      return unassigned(`${host} is not in any agent's external_checks.allowed_networks`);
    }

    const hash = hashOf(checkKey(check));
    const winner = able.reduce((best, one) => (mix(hash ^ one.hash) > mix(hash ^ best.hash) ? one : best));
    return { ...candidate, monitor: winner.name, reason: "" };
  });
}

function* candidatesOf({ nodes, checks }: ExternalCatalog): SlicedWork<Candidate[]> {
  const nodesByName = new Map<string, Node>();
  yield* forEachSliced(nodes, (node) => nodesByName.set(lowerName(node.Node), node));
  const byKey = new Map<string, HealthCheck>();
  yield* forEachSliced(checks, (check) => byKey.set(checkKey(check), check));
  const find = (node: string, CheckID: string): HealthCheck | undefined =>
    byKey.get(checkKey({ Node: node, CheckID }));

  const pinged = new Set<HealthCheck>();
  const candidates: Candidate[] = [];
  yield* forEachSliced(nodes, (node) => {
    if (!hasMeta(node, probedNodeMeta) || find(node.Node, gossipCheckId) !== undefined) return;
    const check =
      find(node.Node, pingCheckId) ??
      HealthCheck.make({ Node: node.Node, CheckID: pingCheckId, Name: "External Node Status" });
    pinged.add(check);
    candidates.push({ check, node, probe: { kind: "ping", target: node.Address }, isLeased: false });
  });

  yield* forEachSliced(byKey.values(), (check) => {
    if (pinged.has(check) || isLeaseCheck(check) || find(check.Node, gossipCheckId) !== undefined) return;
    const lease = find(check.Node, leaseCheckId(check.ServiceID));
    const isLeased = lease !== undefined && isLeaseCheck(lease) && check.CheckID.startsWith(lease.CheckID);
    const probe = check.CheckID === pingCheckId ? noPingText : probeOf(check.Definition);
    candidates.push({ check, node: nodesByName.get(lowerName(check.Node)), probe, isLeased });
  });
  return candidates;
}

const noPingText = `the node lacks the metadata ${JSON.stringify(probedNodeMeta)}`;

/** Extracts the host of a URL or address. It only guides the assignment; the connection itself is checked again. */
function hostOf({ kind, target }: ExternalProbe): string {
  if (kind === "ping") return target;
  const match = /^(?:\w+:\/\/)?(?:[^/?#]*@)?(?:\[([^\]]*)\]|([^:/?#]*))/u.exec(target);
  return match?.[1] ?? match?.[2] ?? "";
}

const utf8 = new TextEncoder();

function hashOf(text: string): number {
  return mix(crc32(utf8.encode(text)));
}

/** MurmurHash3's finalizer. A CRC alone is linear, and would favor some monitors. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
