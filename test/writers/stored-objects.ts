/** Decodes every table of a datacenter's snapshot into named objects with flat fields. */
import { readSnapshotState } from "../../src/client/operator/snapshot-archive.ts";
import { leavesOf } from "../../src/client/snapshot/fields.ts";
import { eachRecord, fieldsOf, isUndecoded, itemsOf, kvEntryOf } from "../../src/client/snapshot/items.ts";
import { QueueItem } from "../../src/wire/kv/structs.ts";
import { renderRecord } from "../../src/wire/snapshot/record-json.ts";
import type { RawRecord } from "../../src/wire/snapshot/record-splitter.ts";
import { configKinds } from "../../src/wire/structs/config/entry.ts";
import type { Datacenter, Federation, Json } from "./federation.ts";

export type Fields = Readonly<Record<string, unknown>>;

export interface StoredObject {
  readonly kind: string;
  readonly namespace: string;
  /** Unique within the kind and namespace. It survives a change of the name. */
  readonly id: string;
  readonly name: string;
  readonly fields: Fields;
}

/** Servers write these by themselves. */
const derivedKinds = new Set([
  "ca-provider-state",
  "federation-state",
  "free-virtual-ip",
  "peering-secret",
  "peering-trust-bundle",
  "virtual-ip",
]);
const derivedFields =
  /(?:^|\.)(?:(?:Create|Modify|Source)Index|(?:Content)?Hash|(?:Legacy)?(?:Create|Update)Time|(?:Created|Updated)At|LastTransitionTime|consul-virtual\.\w+)$/u;
/** The entries of the system metadata that operators set. */
const operatorMetadata = /(?:^|\/)health-floor\/|^proconsul-feature-gates$/u;
const emptyTexts = new Set<unknown>(["0s", "0001-01-01T00:00:00Z"]);
const globalKinds = new Set<string>(["namespace", "policy", "role", "token", ...configKinds]);
const namedKinds = /^(?:acl-.*|session|prepared-query|invitation)$/u;

/** Objects by the bytes of their record. Few records change between two snapshots. */
const decoded = new Map<string, readonly StoredObject[]>();

export async function readStoredObjects(
  federation: Federation,
  datacenter: Datacenter,
): Promise<StoredObject[]> {
  const response = await fetch(`${federation.url(datacenter)}/v1/snapshot`, {
    headers: { "X-Consul-Token": federation.token },
  });
  if (!response.ok || response.body === null) throw new Error(await response.text());
  const { state } = await readSnapshotState(response.body);

  return [...eachRecord(state)].flatMap((record) => {
    const bytes = `${record.type} ${Buffer.from(record.value).toString("latin1")}`;
    const objects = decoded.get(bytes) ?? decode(record);
    decoded.set(bytes, objects);
    return objects;
  });
}

export function isReplicated({ kind, fields }: StoredObject): boolean {
  return globalKinds.has(kind) && kind !== "exported-services" && fields["Local"] !== true;
}

/** Returns the non-empty scalars by path, such as `Sources.0.Name`. */
export function flatten(value: unknown): Fields {
  const leaves = [...leavesOf(value)]
    .filter(([path, leaf]) => path !== "Namespace" && !derivedFields.test(path) && !emptyTexts.has(leaf))
    .map(([path, leaf]) => [path.replaceAll(/\[(\d+)\]/gu, ".$1"), leaf]);
  return Object.fromEntries(leaves);
}

export function decodeBase64(text: string | null | undefined): string {
  return Buffer.from(text ?? "", "base64").toString();
}

function decode(wrapped: RawRecord): readonly StoredObject[] {
  return [...itemsOf([wrapped])]
    .filter(([kind]) => !derivedKinds.has(kind))
    .flatMap(([kind, records]) => [...records].map(([key, record]) => objectOf(kind, key, record)))
    .filter(({ kind, id }) => kind !== "system-metadata" || operatorMetadata.test(id));
}

function objectOf(kind: string, key: string, record: RawRecord): StoredObject {
  const [, id = key, namespace = "default"] = /^(.*) \(namespace (.+)\)$/su.exec(key) ?? [];
  const data: Json = isUndecoded(kind) ? JSON.parse(renderRecord(record).json) : fieldsOf(record);
  if (kind === "kv") {
    // The JSON of a key lacks its state as a queue item.
    const { Item: item } = kvEntryOf(record);
    const Item = item && { ...JSON.parse(QueueItem.json(item)), Since: "" };
    const fields = flatten({ ...data, Item, Key: "", Value: decodeBase64(data.Value) });
    return { kind: "key", namespace, id, name: id, fields };
  }

  const name = namedKinds.test(kind) ? data.Name || data.Description || id : id;
  return { kind: kind.replace(/^acl-/u, ""), namespace, id, name, fields: flatten(data) };
}
