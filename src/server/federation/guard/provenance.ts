/**
 * Records which primary datacenter a secondary one follows, and which local objects did not come from it.
 *
 * Each kind has one system metadata entry, which Consul 1.16 replicates too.
 */
import { lowerName } from "../../../domain/lower-name.ts";
import { propose, type Proposer } from "../../../fsm/propose.ts";
import { systemMetadataCommand } from "../../../fsm/system-commands.ts";
import { fnv64, hexOf64 } from "../../../lib/bytes/fnv64.ts";
import { bootstrapIndex } from "../../../state/acl/tables.ts";
import { getSystemMetadata } from "../../../state/cluster/system-metadata.ts";
import { readFederationStates } from "../../../state/mesh/federation-states.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../../wire/structs/operator.ts";
import type { PrimaryIdentity } from "./identity.ts";

export const guardedKinds = ["policies", "roles", "tokens", "entries"] as const;
export type GuardedKind = (typeof guardedKinds)[number];

export interface Provenance extends PrimaryIdentity {
  /** The primary datacenter; "" if all objects were written locally. */
  readonly datacenter: string;
  /** Fingerprints of the objects that predate this primary, and that it has never listed. */
  readonly foreign: ReadonlySet<string>;
}

const keyOf = (kind: GuardedKind): string => `proconsul-replication-source/${kind}`;

/** Shortens an ID to at most 16 characters. */
export function fingerprintOf(id: string): string {
  return hexOf64(fnv64(new TextEncoder().encode(id)));
}

export function readProvenance(scope: Scope, kind: GuardedKind): Provenance | undefined {
  const text = getSystemMetadata(scope, keyOf(kind));
  if (text === undefined) return undefined;
  const [datacenter = "", identity = "", ...foreign] = text.split(",");
  const [origin = "", bootstrapId = ""] = identity.split("|");
  return { datacenter, origin, bootstrapId, foreign: new Set(foreign) };
}

export async function writeProvenance(
  consensus: Proposer,
  kind: GuardedKind,
  { datacenter, origin, bootstrapId, foreign }: Provenance,
): Promise<void> {
  const Entry = SystemMetadataEntry.make({
    Key: keyOf(kind),
    Value: [datacenter, `${origin}|${bootstrapId}`, ...foreign].join(","),
  });
  await propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
}

/** In a primary datacenter, the two indexes of every federation state are equal. */
export function hasReplicatedFederationStates(scope: Scope): boolean {
  return readFederationStates(scope).value.some((one) => one.PrimaryModifyIndex !== one.ModifyIndex);
}

/** Infers a missing record, so that a secondary that Consul or an older release has filled keeps following. */
export function inferProvenance(scope: Scope, kind: GuardedKind, primaryDatacenter: string): Provenance {
  const states = readFederationStates(scope).value;
  const hasReplicated =
    states.some(({ Datacenter }) => lowerName(Datacenter) === lowerName(primaryDatacenter)) &&
    hasReplicatedFederationStates(scope);
  // Only a datacenter that has bootstrapped its ACLs can have ACL objects of its own.
  const isReplica = hasReplicated || (kind !== "entries" && scope.maxIndex(bootstrapIndex) === 0);
  return { datacenter: isReplica ? primaryDatacenter : "", origin: "", bootstrapId: "", foreign: new Set() };
}

/** Marks all objects as local in a former secondary that has become a primary datacenter. */
export async function resetProvenance(consensus: Proposer, scope: Scope): Promise<void> {
  for (const kind of guardedKinds) {
    if ((readProvenance(scope, kind)?.datacenter ?? "") === "") continue;
    await writeProvenance(consensus, kind, {
      datacenter: "",
      origin: "",
      bootstrapId: "",
      foreign: new Set(),
    });
  }
}

export function isForeign(scope: Scope, kind: GuardedKind, id: string): boolean {
  const record = readProvenance(scope, kind);
  return record !== undefined && (record.datacenter === "" || record.foreign.has(fingerprintOf(id)));
}
