/** Finds what a state machine refuses or loses of a snapshot, by restoring it and saving it again. */
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { any } from "../../wire/schema/collections.ts";
import type { RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { tenantOf } from "../../wire/snapshot/record-tenant.ts";
import { describeRecordCounts, isRestorable } from "../../wire/snapshot/record-types.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { diffStates } from "./diff.ts";
import { leavesOf } from "./fields.ts";
import { itemsOf, recordsOf, type StateItems } from "./items.ts";

export interface ReplayFinding {
  readonly kind: string;
  readonly key: string;
  readonly outcome: "dropped" | "changed";
  /** Lost or changed fields; empty if the whole item is dropped. */
  readonly paths: readonly string[];
}

export interface ReplayReport {
  /** Number of items by kind. */
  readonly counts: Readonly<Record<string, number>>;
  /** Reasons why a server cannot restore the snapshot as it is. */
  readonly refusals: readonly string[];
  readonly findings: readonly ReplayFinding[];
}

/** `replay` restores a state and saves it again; it throws `DecodeError` to refuse. */
export function checkReplay(state: Uint8Array, replay: (state: Uint8Array) => Uint8Array): ReplayReport {
  const records = recordsOf(state);
  const known = records.filter(({ type }) => isRestorable(type));
  const refusals = refusalsOf(records);
  try {
    // Without the unknown records, the report also covers the rest.
    const after = itemsOf(recordsOf(replay(known.length === records.length ? state : stateOf(state, known))));
    const before = itemsOf(known);
    const counts = Object.fromEntries(
      [...before.keys()].sort().map((kind) => [kind, before.get(kind)?.size ?? 0]),
    );
    return { counts, refusals, findings: findingsOf(before, after) };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { counts: {}, refusals: [...refusals, error.message], findings: [] };
  }
}

function stateOf(original: Uint8Array, records: readonly RawRecord[]): Uint8Array {
  const header = new MsgpackReader(original).unread();
  return joinBytes([header, ...records.flatMap(({ type, value }) => [Uint8Array.of(type), value])]);
}

function refusalsOf(records: readonly RawRecord[]): readonly string[] {
  const unknown = new Map<number, number>();
  const tenants = new Set<string>();
  for (const record of records) {
    if (!isRestorable(record.type)) unknown.set(record.type, (unknown.get(record.type) ?? 0) + 1);
    const tenant = isRestorable(record.type) ? tenantOf(record) : undefined;
    if (tenant !== undefined) tenants.add(tenant);
  }
  return [
    ...(unknown.size === 0 ? [] : [`records of unknown types: ${describeRecordCounts(unknown)}`]),
    ...[...tenants].map((tenant) => `data of the Consul Enterprise ${tenant}`),
  ];
}

function findingsOf(before: StateItems, after: StateItems): readonly ReplayFinding[] {
  const findings: ReplayFinding[] = [];
  // An added item is derived, such as the virtual IP of a service, and loses nothing.
  for (const { kind, key, change, paths } of diffStates(before, after, { kinds: [], prefixes: [] })) {
    if (change !== "added") {
      findings.push({ kind, key, outcome: change === "removed" ? "dropped" : "changed", paths });
    }
  }
  for (const [kind, items] of before) {
    for (const [key, record] of items) {
      const saved = after.get(kind)?.get(key);
      const paths = saved === undefined ? [] : lostFields(record, saved).filter(isOwnPath(kind));
      if (paths.length > 0) findings.push({ kind, key, outcome: "dropped", paths });
    }
  }
  return findings.filter((finding) => !isMovedName(finding));
}

/** Fields with which the record of a service or check repeats its node, or says that it does not. */
const nodePaths =
  /^(?:Datacenter|ID|Address|TaggedAddresses|NodeMeta|Locality|CreateIndex|ModifyIndex|SkipNodeUpdate)(?:\.|$)/u;

/** Writers differ in when they repeat a node. Its own record shows any loss. */
function isOwnPath(kind: string): (path: string) => boolean {
  return (path) => (kind !== "service" && kind !== "check") || !nodePaths.test(path);
}

/** Consul 1.13 moved the service name of a virtual IP. The item's key is that name, so it is unchanged. */
function isMovedName({ kind, paths }: ReplayFinding): boolean {
  return (
    kind === "virtual-ip" &&
    paths.length > 0 &&
    paths.every((path) => /^Service\.(?:ServiceName\.)?Name$/u.test(path))
  );
}

/** Compares the plain MessagePack: this program's schemas hide the fields that it does not know on both sides. */
function lostFields(record: RawRecord, saved: RawRecord): readonly string[] {
  if (sameBytes(record.value, saved.value)) return [];
  const leaves = ({ value }: RawRecord): ReturnType<typeof leavesOf> =>
    leavesOf(any.decode(new MsgpackReader(value)));
  const savedLeaves = leaves(saved);
  return [...leaves(record).keys()].filter((path) => !savedLeaves.has(path));
}
