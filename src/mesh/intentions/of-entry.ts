/** Expands a `service-intentions` entry to one intention per source. Source: Consul's ToIntention. */
import { blake2b } from "@noble/hashes/blake2.js";
import { type QualifiedName, localName, qualify, spelledNamespace } from "../../domain/qualified-name.ts";
import type { ServiceIntentions, SourceIntention } from "../../wire/structs/config/intentions.ts";
import { Intention } from "../../wire/structs/intention.ts";

export const anyService = "*";

/** Returns the qualified name of an intention's source. */
export function sourceName({
  SourceNS,
  SourceName,
}: Pick<Intention, "SourceNS" | "SourceName">): QualifiedName {
  return qualify(SourceNS, SourceName);
}

/** Returns the qualified name of an intention's destination. */
export function destinationOf({
  DestinationNS,
  DestinationName,
}: Pick<Intention, "DestinationNS" | "DestinationName">): QualifiedName {
  return qualify(DestinationNS, DestinationName);
}

/** `entry` is in its qualified form. */
export function intentionsOf(entry: ServiceIntentions): readonly Intention[] {
  return (entry.Sources ?? []).map((source) => intentionOf(entry, source));
}

export function intentionOf(entry: ServiceIntentions, source: SourceIntention): Intention {
  const isLegacy = source.LegacyID !== "";
  const intention = Intention.make({
    ID: source.LegacyID,
    Description: source.Description,
    SourceNS: spelledNamespace(source.Name),
    SourceName: localName(source.Name),
    SourcePeer: source.Peer,
    SourceSamenessGroup: source.SamenessGroup,
    SourceType: source.Type,
    DestinationNS: spelledNamespace(entry.Name),
    DestinationName: localName(entry.Name),
    Action: source.Action,
    Permissions: source.Permissions,
    JWT: entry.JWT,
    Meta: isLegacy ? source.LegacyMeta : entry.Meta,
    Precedence: source.Precedence,
    CreatedAt: source.LegacyCreateTime,
    UpdatedAt: source.LegacyUpdateTime,
    CreateIndex: entry.CreateIndex,
    ModifyIndex: entry.ModifyIndex,
  });
  return isLegacy ? { ...intention, Hash: legacyHash(intention) } : intention;
}

/** Computes the hash by which older Consul datacenters detect changes during replication. */
function legacyHash(intention: Intention): Uint8Array {
  const precedence = new Uint8Array(8);
  new DataView(precedence.buffer).setBigUint64(0, BigInt(intention.Precedence), true);
  const meta = Object.entries(intention.Meta ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  const texts = [
    intention.ID,
    intention.Description,
    intention.SourceNS,
    intention.SourceName,
    intention.DestinationNS,
    intention.DestinationName,
    intention.SourceType,
    intention.Action,
  ];
  const hash = blake2b.create({ dkLen: 32 });
  hash.update(new TextEncoder().encode(texts.join("")));
  hash.update(precedence);
  hash.update(new TextEncoder().encode(meta.flat().join("")));
  return hash.digest();
}
