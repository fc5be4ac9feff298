/** The verbs of KV operations, as `KVS.Apply`, transactions and batches share them. */

export interface KvVerb {
  /** `store` can create a key, and `change` needs an existing one. `check` may be the condition of a branch. */
  readonly effect: "store" | "change" | "check" | "read";
  /** Required on the key. Results need none, since they are filtered. A check's outcome reveals data. */
  readonly permission: "write" | "write-tree" | "read" | "list" | "none";
  /** `tree` covers every key that begins with the given one. */
  readonly extent: "key" | "tree";
  readonly writes: boolean;
  readonly takesTtl: boolean;
  readonly fitsBatch: boolean;
  /** Consul lacks the verb. */
  readonly isExtension: boolean;
}

function verb(
  effect: KvVerb["effect"],
  permission: KvVerb["permission"],
  traits: Partial<Pick<KvVerb, "extent" | "takesTtl" | "fitsBatch" | "isExtension">> = {},
): KvVerb {
  const writes = effect === "store" || effect === "change";
  const defaults = { extent: "key", takesTtl: false, fitsBatch: false, isExtension: false } as const;
  return { effect, permission, writes, ...defaults, ...traits };
}

const verbs: ReadonlyMap<string, KvVerb> = new Map(
  Object.entries({
    set: verb("store", "write", { takesTtl: true, fitsBatch: true }),
    cas: verb("store", "write", { takesTtl: true, fitsBatch: true }),
    lock: verb("store", "write", { takesTtl: true }),
    add: verb("store", "write", { takesTtl: true, isExtension: true }),
    sequence: verb("store", "write-tree", { takesTtl: true, isExtension: true }),
    restore: verb("store", "write", { takesTtl: true, isExtension: true }),
    "restore-cas": verb("store", "write", { takesTtl: true, isExtension: true }),
    unlock: verb("change", "write", { takesTtl: true }),
    renew: verb("change", "write", { takesTtl: true, isExtension: true }),
    delete: verb("change", "write", { fitsBatch: true }),
    "delete-cas": verb("change", "write", { fitsBatch: true }),
    "delete-tree": verb("change", "write-tree", { extent: "tree" }),
    "check-value": verb("check", "read", { isExtension: true }),
    "check-exists": verb("check", "read", { isExtension: true }),
    "check-index": verb("check", "read", { fitsBatch: true }),
    // Consul requires write permission for this check.
    "check-not-exists": verb("check", "write", { fitsBatch: true }),
    "check-session": verb("check", "read"),
    get: verb("read", "none"),
    "get-or-empty": verb("read", "none"),
    "get-tree": verb("read", "list", { extent: "tree" }),
  }),
);

/** As in Consul, an unknown verb is authorized as a write, and then refused without being logged. */
const unknownVerb = verb("read", "write");

export function kvVerb(name: string): KvVerb {
  return verbs.get(name) ?? unknownVerb;
}

/** Reports whether a verb writes a queue item together with its state. */
export const isRestoreVerb = (name: string): boolean => name === "restore" || name === "restore-cas";

/** Lists the names of the matching verbs, for a message. */
export function listKvVerbs(matches: (verb: KvVerb) => boolean): string {
  return [...verbs].flatMap(([name, one]) => (matches(one) ? name : [])).join(", ");
}

/** A write with a TTL, and the conditions under which it succeeds. */
export interface Renewal {
  readonly ttlNs: number;
  readonly ModifyIndex: number | undefined;
  readonly Session: string | undefined;
}

/** Returns `undefined` without a TTL. */
export function renewalOf(op: {
  readonly Verb: string;
  readonly TTL: number;
  readonly DirEnt: { readonly ModifyIndex: number; readonly Session: string };
}): Renewal | undefined {
  const { Verb, TTL: ttlNs, DirEnt } = op;
  if (ttlNs <= 0 || Verb === "sequence") return undefined;
  return {
    ttlNs,
    ModifyIndex: Verb.endsWith("cas") ? DirEnt.ModifyIndex : undefined,
    Session: Verb.endsWith("lock") ? DirEnt.Session : undefined,
  };
}
