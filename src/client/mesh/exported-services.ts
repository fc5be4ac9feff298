/** Edits the exported-services config entry. Unknown fields are preserved. */
import * as wireGateways from "../../wire/structs/config/gateways.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { textField, toList, toRecord, type JsonRecord } from "../json/shape.ts";
import { pickOf } from "../json/derive.ts";
import { joinName, splitQualified } from "../../domain/qualified-name.ts";

/** The cluster's single entry. */
export const exportsEntryKey = { kind: "exported-services", name: "default" } as const;

/** Wildcard service name. */
export const everyService = "*";

const toExport = pickOf(wireGateways.ServiceExport, {
  Name: true,
  Namespace: true,
  Consumers: { Peer: true },
});

const servicesOf = (entry: JsonRecord): readonly JsonRecord[] =>
  toList(entry["Services"] ?? []).map((row) => toRecord(row));

const isSamePeer = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

const isFor = (row: JsonRecord, peer: string): boolean =>
  toExport(row).Consumers.some(({ Peer }) => isSamePeer(Peer, peer));

/** Returns the qualified names exported to a peer, such as `web`, `team/web` or `*`. */
export function exportsTo(entry: JsonRecord, peer: string): readonly string[] {
  return servicesOf(entry)
    .filter((row) => isFor(row, peer))
    .map((row) => joinName(toExport(row)));
}

/** Consumer of a service: a peer, or a Consul Enterprise partition. */
export type Consumer = { readonly Peer: string } | { readonly Partition: string };

export interface NewExport {
  readonly service: string;
  /** Absent or "" for the default one. */
  readonly namespace?: string;
  readonly consumers: readonly Consumer[];
}

/** The entry with consumers added to a service, each once. `entry` is undefined where there is none yet. */
export function withConsumers(
  entry: JsonRecord | undefined,
  { service, namespace = "", consumers }: NewExport,
): JsonRecord {
  const rows = servicesOf(entry ?? {});
  const isIt = (row: JsonRecord): boolean => {
    const { Name, Namespace } = toExport(row);
    return Name === service && foldNamespace(Namespace) === foldNamespace(namespace);
  };
  const at = rows.findIndex(isIt);
  const known = rows[at] ?? { Name: service, ...(namespace === "" ? {} : { Namespace: namespace }) };
  const present = toList(known["Consumers"] ?? []).map((one) => toRecord(one));
  const isNew = (one: Consumer): boolean =>
    !present.some((row) => Object.entries(one).every(([name, value]) => row[name] === value));
  const next = { ...known, Consumers: [...present, ...consumers.filter(isNew)] };
  const Services = at < 0 ? [...rows, next] : rows.with(at, next);
  return { Kind: exportsEntryKey.kind, Name: exportsEntryKey.name, ...entry, Services };
}

/** The entry with one more export. `service` is a qualified name, here and below. */
export function withExport(entry: JsonRecord | undefined, peer: string, service: string): JsonRecord {
  const { Name, Namespace = "" } = splitQualified(service);
  return withConsumers(entry, { service: Name, namespace: Namespace, consumers: [{ Peer: peer }] });
}

/** The entry without an export; undefined if nothing is left in it. */
export function withoutExport(
  entry: JsonRecord | undefined,
  peer: string,
  service: string,
): JsonRecord | undefined {
  const Services = servicesOf(entry ?? {}).flatMap((row) => {
    if (joinName(toExport(row)) !== service || !isFor(row, peer)) return [row];
    const Consumers = toList(row["Consumers"] ?? []).filter(
      (one) => !isSamePeer(textField(toRecord(one), "Peer"), peer),
    );
    return Consumers.length === 0 ? [] : [{ ...row, Consumers }];
  });
  return Services.length === 0 ? undefined : { ...entry, Services };
}
