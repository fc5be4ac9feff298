/** The definition of one config entry kind; `kinds.ts` has a row for each. */
import type { StructCodec } from "../../schema/struct.ts";
import type { Problems } from "./rules/problems.ts";

/** Required ACL permissions. `service` and `intention` permissions apply to the entry's name. */
export interface KindPermissions {
  /** `public` needs no permission: every proxy reads these entries. */
  readonly read: "public" | "mesh:read" | "service:read" | "intention:read";
  /** `controller` denies every caller: only the leader writes these entries. */
  readonly write: "controller" | "mesh:write" | "service:write" | "intention:write";
  /** `service:write` on any service also grants reading. */
  readonly isReadByServiceWriters?: true;
}

/** The role of an entry in discovery chains, which decides which chains a change recompiles. */
type ChainRole<E> =
  | { readonly role: "none" }
  /** Defaults of every chain. */
  | { readonly role: "global" }
  /** Defaults of the named service, which affect its chain and the chains that lead to it. */
  | { readonly role: "defaults" }
  /** Like `defaults`, and sends requests to `targets`. Writers need `service:read` on each target. */
  | { readonly role: "routing"; readonly targets: (entry: E) => readonly string[] }
  /** Changes no chain, but relies on the protocols of the chains of `services`. */
  | { readonly role: "consumer"; readonly services: (entry: E) => readonly string[] };

interface KindRules<E> {
  /** Returns the form in which all servers store the entry. */
  readonly normalize: (entry: E) => E;
  /** Validates a normalized entry by itself, before a write. */
  readonly validate: (entry: E) => Problems;
  /** Validates the name, before a deletion too. */
  readonly validateName?: (entry: E) => Problems;
  readonly permissions: KindPermissions;
  readonly chain: ChainRole<E>;
  /** Replicated from the primary datacenter to secondaries. */
  readonly isReplicated: boolean;
  /** The service that the entry is named after gets a virtual IP, and keeps it without instances. */
  readonly holdsVirtualIp: boolean;
}

export interface KindRow<E> extends KindRules<E> {
  readonly struct: StructCodec<E>;
}

/** The columns whose literal types `KindWith` selects by. */
interface Literals<Role, Holds> {
  readonly chain: { readonly role: Role };
  readonly holdsVirtualIp: Holds;
}

/** Checks the rules against the struct. */
export function row<E, Role extends ChainRole<never>["role"], Holds extends boolean>(
  struct: StructCodec<E>,
  rules: NoInfer<KindRules<E>> & Literals<Role, Holds>,
): KindRow<E> & Literals<Role, Holds> {
  return { ...rules, struct };
}

/** Checks at compile time that each row is listed under its struct's `Kind`. */
export function byKind<T extends { [K in keyof T]: { struct: { zero: { readonly Kind: K } } } }>(rows: T): T {
  return rows;
}
