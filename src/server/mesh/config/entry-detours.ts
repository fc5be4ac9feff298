/** Temporary writes that lift the constraints between config entries, so that replication can pass a deadlock. */
import { joinName, localName, namespacePart, qualify } from "../../../domain/qualified-name.ts";
import { ServiceResolver } from "../../../wire/structs/config/chain.ts";
import { emptyEntry, type ConfigEntry, type ConfigKind } from "../../../wire/structs/config/entry.ts";
import type { ServiceIntentions } from "../../../wire/structs/config/intentions.ts";
import { qualifiedEntry } from "../../../wire/structs/config/references.ts";
import { withHash } from "../../../wire/structs/config/rules/entry-rules.ts";

export interface Step {
  readonly Entry: ConfigEntry;
  readonly Op: "upsert" | "delete";
}

export interface Detour extends Step {
  /** Undone last: it allows a write that is valid only while it lasts. */
  readonly isHeld: boolean;
}

type EntryOf<K> = Extract<ConfigEntry, { readonly Kind: K }>;
type List = readonly ConfigEntry[];

/** Lists every detour that may help, the preferred ones first. None lets a call through that intentions deny. */
export function detoursFor(local: List, wanted: List): readonly Detour[] {
  const removed = (["ingress-gateway", "service-router", "service-splitter"] as const).flatMap((kind) =>
    ofKind(local, kind),
  );
  return [
    ...permissiveMesh(local, wanted).map((entry) => upsert(entry, true)),
    ...removed.map((Entry): Detour => ({ Entry, Op: "delete", isHeld: false })),
    ...bareResolvers(local, wanted).map((entry) => upsert(entry, false)),
    ...tcpDefaults(local, wanted).map((entry) => upsert(entry, true)),
    ...ofKind(local, "service-intentions")
      .flatMap(withoutPermissions)
      .map((entry) => upsert(entry, false)),
  ];
}

const upsert = (entry: ConfigEntry, isHeld: boolean): Detour => ({
  Entry: withHash(entry),
  Op: "upsert",
  isHeld,
});

function ofKind<K extends ConfigKind>(entries: List, kind: K): readonly EntryOf<K>[] {
  return entries.filter((entry): entry is EntryOf<K> => entry.Kind === kind);
}

/** An entry keeps its permissive mode after the mesh has stopped allowing new ones. */
function permissiveMesh(local: List, wanted: List): List {
  if (!wanted.some((entry) => "MutualTLSMode" in entry && entry.MutualTLSMode === "permissive")) return [];
  const [mesh = emptyEntry("mesh", "mesh") as EntryOf<"mesh">] = ofKind(local, "mesh");
  return [{ ...mesh, AllowEnablingPermissiveMutualTLS: true }];
}

/** Resolvers with all old and new subsets, and no redirect or failover: they may refer to each other's subsets. */
function bareResolvers(local: List, wanted: List): List {
  const bare = new Map<string, ServiceResolver>();
  for (const { Name, Namespace, Subsets, DefaultSubset } of ofKind(
    [...wanted, ...local],
    "service-resolver",
  )) {
    const key = qualify(Namespace, Name).toLowerCase();
    const all = { ...bare.get(key)?.Subsets, ...Subsets };
    bare.set(key, ServiceResolver.make({ Name, Namespace, Subsets: all, DefaultSubset }));
  }
  return [...bare.values()];
}

/** A TCP listener keeps a service that changes to another protocol, but takes only a TCP service when it is written. */
function tcpDefaults(local: List, wanted: List): List {
  const names = ofKind(wanted, "ingress-gateway")
    .map(qualifiedEntry)
    .flatMap(({ Listeners }) => Listeners ?? [])
    .filter(({ Protocol }) => Protocol === "tcp")
    .flatMap(({ Services }) => Services ?? [])
    .map(({ Name }) => Name);
  const present = new Map(ofKind(local, "service-defaults").map((one) => [joinName(one).toLowerCase(), one]));
  return [...new Set(names)].map((name) => ({
    ...(present.get(name.toLowerCase()) ??
      (emptyEntry("service-defaults", localName(name), namespacePart(name)) as EntryOf<"service-defaults">)),
    Protocol: "tcp",
  }));
}

/** L7 permissions need an HTTP-like protocol. Their sources are denied meanwhile: a deletion might allow them. */
function withoutPermissions(entry: ServiceIntentions): List {
  const sources = entry.Sources ?? [];
  if (sources.every(({ Permissions }) => (Permissions ?? []).length === 0)) return [];
  const Sources = sources.map((source) =>
    (source.Permissions ?? []).length === 0 ? source : { ...source, Action: "deny", Permissions: null },
  );
  return [{ ...entry, Sources }];
}
