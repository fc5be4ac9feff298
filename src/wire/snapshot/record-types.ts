/** Types of snapshot records: their names, and which of them servers restore. */
import { addedRecordNames } from "./added-records.ts";

/** Record type bytes: the values of Consul's `structs.MessageType`. */
const typeNames: Readonly<Record<number, string>> = {
  0: "Register",
  1: "Deregister",
  2: "KVS",
  3: "Session",
  4: "ACL",
  5: "Tombstone",
  6: "CoordinateBatchUpdate",
  7: "PreparedQuery",
  8: "Txn",
  9: "Autopilot",
  10: "Area",
  11: "ACLBootstrap",
  12: "Intention",
  13: "ConnectCA",
  14: "ConnectCAProviderState",
  15: "ConnectCAConfig",
  16: "Index",
  17: "ACLToken",
  18: "ACLTokenDelete",
  19: "ACLPolicy",
  20: "ACLPolicyDelete",
  21: "ConnectCALeaf",
  22: "ConfigEntry",
  23: "ACLRole",
  24: "ACLRoleDelete",
  25: "ACLBindingRule",
  26: "ACLBindingRuleDelete",
  27: "ACLAuthMethod",
  28: "ACLAuthMethodDelete",
  29: "ChunkingState",
  30: "FederationState",
  31: "SystemMetadata",
  32: "ServiceVirtualIP",
  33: "FreeVirtualIP",
  34: "KindServiceName",
  35: "Peering",
  36: "PeeringDelete",
  38: "PeeringTrustBundle",
  39: "PeeringTrustBundleDelete",
  40: "PeeringSecret",
  41: "RaftLogVerifierCheckpoint",
  42: "Resource",
  43: "UpdateManualVirtualIPRequestType",
  57: "Namespace",
  58: "Namespaced",
  ...addedRecordNames,
};

/** A test compares this with the state machine. The other named types occur only in the log. */
const restorable: ReadonlySet<number> = new Set([
  0, 2, 3, 4, 5, 6, 7, 9, 10, 11, 12, 13, 14, 15, 16, 17, 19, 22, 23, 25, 27, 29, 30, 31, 32, 33, 35, 38, 40,
  42, 57, 58,
]);

export function recordTypeName(type: number): string {
  return typeNames[type] ?? `Unknown(${type})`;
}

export function isRestorable(type: number): boolean {
  return restorable.has(type) || type in addedRecordNames;
}

/** Formats record counts by type: "type 44 (2 records), type 99 (1 record)". */
export function describeRecordCounts(counts: ReadonlyMap<number, number>): string {
  return [...counts]
    .sort(([a], [b]) => a - b)
    .map(([type, count]) => `type ${type} (${count} ${count === 1 ? "record" : "records"})`)
    .join(", ");
}

/** Explains why a snapshot is refused, and how to restore it anyway. */
export function unknownRecordsText(counts: ReadonlyMap<number, number>): string {
  const advice = 'To restore it without them, use "snapshot restore -skip-unknown-records"';
  return `the snapshot has records of unknown types: ${describeRecordCounts(counts)}. ${advice}`;
}
