/** The ACL tables. IDs and names ignore case. They are not logged, since streams must never carry a secret. */
import { encodedCodec, type Encoded } from "../../wire/schema/encoded.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import {
  AclAuthMethod,
  AclBindingRule,
  AclPolicy,
  AclRole,
  AclToken,
  type AclLink,
} from "../../wire/structs/acl.ts";
import type { Scope } from "../store/scope.ts";
import { Table, type TableSpec } from "../store/table.ts";
import { msOfExact } from "../../wire/schema/time.ts";
import { topicAt } from "../store/watch.ts";
import { LastIndex } from "../store/last-index.ts";
import { type SlicedWork, completeWork, bytesPerYield, collectSliced } from "../../lib/async/sliced-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { linksOfRole, linksOfRule, linksOfToken } from "./link-index.ts";
import { parseMachineLabels } from "../../domain/joining/machine-tokens.ts";

/** Index of the ACL bootstrap. */
export const bootstrapIndex = new LastIndex("acl-token-bootstrap", "cluster");

type TextField<T> = { [K in keyof T & string]: T[K] extends string ? K : never }[keyof T & string];

interface AclTableSpec<T, Group extends string> extends Pick<
  TableSpec<Encoded<T>, Group, never>,
  "name" | "groups" | "onChange"
> {
  readonly record: number;
  readonly id: TextField<T>;
  /** Returns a token's secret, or the lower-case name of a policy or role. */
  readonly alias?: (row: Encoded<T>) => string;
}

/** An ACL table with reads that decode its rows. */
export class AclTable<T, Group extends string = never> {
  readonly table: Table<Encoded<T>, Group, "byAlias">;

  constructor(codec: StructCodec<T>, { record, id, alias, ...spec }: AclTableSpec<T, Group>) {
    this.table = new Table({
      ...spec,
      level: "scope",
      isLoadedInBulk: true,
      key: (row) => (row.get(id) as string).toLowerCase(),
      ...(alias && { unique: { byAlias: (row: Encoded<T>) => alias(row) || undefined } }),
      record: { type: record, codec: encodedCodec(codec) },
    });
  }

  /** Looks a row up by ID, or an auth method by name. */
  get(scope: Scope, id: string): T | undefined {
    return this.table.get(scope, id.toLowerCase())?.decode();
  }

  /** Looks a policy or role up by name. */
  named(scope: Scope, name: string): T | undefined {
    return this.byAlias(scope, name.toLowerCase());
  }

  /** Looks a token up by its secret. */
  byAlias(scope: Scope, alias: string): T | undefined {
    return this.table.find(scope, "byAlias", alias)?.decode();
  }

  /** Lists rows in Consul's order: by alias if the table has one, else by ID. */
  all(scope: Scope): readonly T[] {
    return completeWork(this.collect(scope, (row) => row));
  }

  /** Like `all`, in steps, with the results of `pick` that are not `undefined`. Takes the rows at the call. */
  collect<U>(scope: Scope, pick: (row: T) => U | undefined): SlicedWork<U[]> {
    const { table } = this;
    const rows = table.spec.unique === undefined ? table.scan(scope) : table.scanIndex(scope, "byAlias");
    return collectDecoded(rows.walk(""), pick);
  }

  /** Like `collect`, for the rows with a value in a group. */
  collectGroup<U>(
    scope: Scope,
    [group, value]: readonly [Group, string],
    pick: (row: T) => U | undefined,
  ): SlicedWork<U[]> {
    const rows = this.table.walkGroup(scope, group, value);
    const aliasOf = this.table.spec.unique?.byAlias;
    return aliasOf === undefined ? collectDecoded(rows, pick) : collectByAlias(rows, aliasOf, pick);
  }

  /** Returns the index of the table's last change. */
  index(scope: Scope): number {
    return this.table.lastIndex(scope);
  }
}

/** Decoding a row is not a cheap step. */
export const decodedPerYield = 16;

/** Like `collectSliced`, for encoded rows. Large ones end a step sooner. */
export function* collectDecoded<T, U>(
  rows: Iterable<Encoded<T>>,
  pick: (row: T) => U | undefined,
): SlicedWork<U[]> {
  const picked: U[] = [];
  let bytes = 0;
  for (const row of rows) {
    const one = pick(row.decode());
    if (one !== undefined) picked.push(one);
    if ((bytes += Math.max(row.bytes.length, bytesPerYield / decodedPerYield)) < bytesPerYield) continue;
    bytes = 0;
    yield;
  }
  return picked;
}

/** Sorts like the index `byAlias`, which omits the rows without one. */
function* collectByAlias<T, U>(
  rows: Iterable<Encoded<T>>,
  aliasOf: (row: Encoded<T>) => string | undefined,
  pick: (row: T) => U | undefined,
): SlicedWork<U[]> {
  const named = yield* collectSliced(
    rows,
    (row) => {
      const alias = aliasOf(row);
      return alias === undefined ? undefined : { alias, row };
    },
    decodedPerYield,
  );
  const sorted = yield* sortSliced(named, (a, b) => (a.alias < b.alias ? -1 : 1));
  return yield* collectDecoded(
    sorted.map(({ row }) => row),
    pick,
  );
}

const instantDigits = 16;
const localityOf = (isLocal: boolean): string => (isLocal ? "local" : "global");

/** Sorts by expiration time, with local and global tokens in separate ranges. */
function expiryOf(token: Encoded<AclToken>): string | undefined {
  const end = token.get("ExpirationTime");
  if (end === null) return undefined;
  return localityOf(token.get("Local")) + String(Math.max(0, msOfExact(end))).padStart(instantDigits, "0");
}

/** A token outside the default namespace. */
interface TenantToken {
  readonly namespace: string;
  readonly token: Encoded<AclToken>;
}

/** Indexes the tokens of all other namespaces, since secrets and accessor IDs are unique in the cluster. Derived. */
export const tenantTokens = new Table<TenantToken, "byExpiry" | "byDefaultMethod", "bySecret">({
  name: "acl-tenant-tokens",
  level: "cluster",
  hasNoLastIndex: true,
  key: ({ token }) => token.get("AccessorID").toLowerCase(),
  unique: { bySecret: ({ token }) => token.get("SecretID") },
  groups: {
    byExpiry: ({ token }) => expiryOf(token),
    byDefaultMethod: ({ token }) =>
      token.get("AuthMethodNamespace") === "default" ? token.get("AuthMethod").toLowerCase() : undefined,
  },
});

/** Fires when a policy or role of any namespace changes. */
export const grantsTopic = topicAt("cluster", "acl-grants");

function machineOf(token: Encoded<AclToken>): string | undefined {
  const Name = token.get("Name");
  return Name === "" ? undefined : parseMachineLabels({ Name, Description: token.get("Description") })?.node;
}

export const aclTokens = new AclTable(AclToken, {
  name: "acl-tokens",
  record: 17,
  id: "AccessorID",
  alias: (token) => token.get("SecretID"),
  groups: { byExpiry: expiryOf, byMachine: machineOf, byLink: linksOfToken },
  onChange: (scope, { index, key, after }) => {
    if (scope.namespace === "") return;
    if (after === undefined) tenantTokens.delete(scope, index, key);
    else tenantTokens.put(scope, index, { namespace: scope.namespace, token: after });
  },
});
export const aclPolicies = new AclTable(AclPolicy, {
  name: "acl-policies",
  record: 19,
  onChange: (scope) => scope.cluster.fire(grantsTopic),
  id: "ID",
  alias: (policy) => policy.get("Name").toLowerCase(),
});
export const aclRoles = new AclTable(AclRole, {
  name: "acl-roles",
  record: 23,
  onChange: (scope) => scope.cluster.fire(grantsTopic),
  id: "ID",
  alias: (role) => role.get("Name").toLowerCase(),
  groups: { byLink: linksOfRole },
});
export const aclBindingRules = new AclTable(AclBindingRule, {
  name: "acl-binding-rules",
  record: 25,
  id: "ID",
  groups: { byLink: linksOfRule },
});
export const aclAuthMethods = new AclTable(AclAuthMethod, {
  name: "acl-auth-methods",
  record: 27,
  id: "Name",
});

/** Returns links with the current names of their targets, and without those to deleted rows. */
export function withLinkNames<T extends AclPolicy | AclRole, Group extends string>(
  scope: Scope,
  { table }: AclTable<T, Group>,
  links: readonly AclLink[] | null,
): readonly AclLink[] | null {
  if (links === null) return null;
  const named: AclLink[] = [];
  for (const { ID } of links) {
    const Name = table.get(scope, ID.toLowerCase())?.get("Name");
    if (Name !== undefined) named.push({ ID, Name });
  }
  return named;
}

/** Looks a token of any namespace up by its accessor ID. */
export function findToken(scope: Scope, accessor: string): AclToken | undefined {
  return (
    aclTokens.get(scope.cluster, accessor) ?? tenantTokens.get(scope, accessor.toLowerCase())?.token.decode()
  );
}

/** Looks a token of any namespace up by its secret. */
export function findTokenBySecret(scope: Scope, secret: string): AclToken | undefined {
  return (
    aclTokens.byAlias(scope.cluster, secret) ?? tenantTokens.find(scope, "bySecret", secret)?.token.decode()
  );
}

/** Yields the local or the global tokens of all namespaces that have an expiration time, earliest first. */
export function* tokensByExpiry(scope: Scope, isLocal: boolean): Iterable<Encoded<AclToken>> {
  const locality = localityOf(isLocal);
  const tenants = tenantTokens.scanIndex(scope, "byExpiry").withPrefix(locality)[Symbol.iterator]();
  let next = tenants.next();
  for (const [key, token] of aclTokens.table.scanIndex(scope.cluster, "byExpiry").withPrefix(locality)) {
    for (; next.done !== true && next.value[0] < key; next = tenants.next()) {
      yield next.value[1].token;
    }
    yield token;
  }
  for (; next.done !== true; next = tenants.next()) yield next.value[1].token;
}
