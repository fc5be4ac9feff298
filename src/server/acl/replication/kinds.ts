/** The replicated ACL kinds: how each is read from the primary and written locally. */
import {} from "../../../acl/authorizer.ts";
import { addedFieldsText } from "../../../acl/hashes.ts";
import { aclPolicies, aclRoles, aclTokens, type AclTable } from "../../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import type { Refusal } from "../../../state/store/refusal.ts";
import * as methods from "../../../wire/rpc/acl-methods.ts";
import { RpcError, type Rpc } from "../../../wire/rpc/method.ts";
import { encodeMsgpack, type Codec } from "../../../wire/schema/codec.ts";
import {
  AclPolicy,
  type AclPolicyListStub,
  AclRole,
  AclToken,
  type AclTokenListStub,
} from "../../../wire/structs/acl.ts";
import * as requests from "../../../wire/structs/acl-requests.ts";
import { hiddenSecret } from "../common.ts";
import type { RowDigest } from "./differences.ts";
import type { AclReplicationKind } from "./status.ts";
import type { Scope } from "../../../state/store/scope.ts";
import type { GatedConsensus } from "../../../fsm/propose.ts";
import { anonymousId } from "../../../domain/well-known-names.ts";
import type { ChangeStamp } from "../../../wire/kv/structs.ts";

/** Common options of requests to the primary datacenter. */
export interface PrimaryQuery {
  readonly Datacenter: string;
  readonly Token: string;
}

export interface RemoteRows {
  readonly digests: readonly RowDigest[];
  readonly index: number;
}

/** Replication operations for one kind; its row type stays private. */
export interface ReplicatedKind {
  readonly kind: AclReplicationKind;
  readonly noun: string;
  /** Lists the primary's rows, blocking until the index exceeds `seenIndex`. */
  list(primary: Rpc, query: PrimaryQuery, waiting: Waiting): Promise<RemoteRows>;
  local(scope: Scope): readonly RowDigest[];
  /** Fetches rows from the primary and returns size-limited writes that store them locally. */
  fetch(primary: Rpc, query: PrimaryQuery, ids: readonly string[]): Promise<readonly Write[]>;
  /** Only tokens use the stamp, so that the timeline keeps their names. */
  remove(
    consensus: GatedConsensus,
    ids: readonly string[],
    stamp?: ChangeStamp,
  ): Promise<Refusal | undefined>;
}

export interface Waiting {
  readonly seenIndex: number;
  readonly signal: AbortSignal;
}

/** The secondary datacenter. */
interface Replica {
  readonly consensus: GatedConsensus;
  readonly store: Scope;
  /** Set while one of its servers does not know the fields added after Consul 1.16. Copies then omit them. */
  readonly hasConsulServer: boolean;
}

export type Write = (replica: Replica) => Promise<Refusal | undefined>;

const batchBytesMax = 256 * 1024;

/** Splits rows into consecutive batches of at most `batchBytesMax`. */
function batches<T>(codec: Codec<T>, rows: readonly T[]): readonly (readonly T[])[] {
  const found: T[][] = [];
  let bytes = Infinity;
  for (const row of rows) {
    const size = encodeMsgpack(codec, row).length;
    if (bytes + size > batchBytesMax) {
      found.push([]);
      bytes = 0;
    }
    found.at(-1)?.push(row);
    bytes += size;
  }
  return found;
}

interface Hashed {
  readonly Hash: Uint8Array | null;
}

const digestOf = ({
  ID,
  Name,
  Hash,
  Namespace,
}: Hashed & Pick<AclRole, "ID" | "Name" | "Namespace">): RowDigest => ({
  id: ID,
  name: Name,
  hash: Hash,
  namespace: Namespace,
});

const policyDigest = (policy: AclPolicyListStub): RowDigest => ({
  ...digestOf(policy),
  added: policy.HasBlocks ? "blocks" : "",
});

const roleDigest = (role: AclRole): RowDigest => ({ ...digestOf(role), added: addedFieldsText(role) });

function hasGrants(token: AclTokenListStub): boolean {
  const { Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies } = token;
  return [Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies].some(
    (links) => (links?.length ?? 0) > 0,
  );
}

function tokenDigest(token: AclTokenListStub): RowDigest {
  const { AccessorID, SecretID, Hash, Name, TemplatedPolicies, Namespace } = token;
  const added = addedFieldsText({ tokenName: Name, TemplatedPolicies });
  const isShown = SecretID !== "" && SecretID !== hiddenSecret;
  return {
    id: AccessorID,
    namespace: Namespace,
    hash: Hash,
    added,
    description: token.Description,
    isCustomized: AccessorID === anonymousId && hasGrants(token),
    ...(isShown ? { secret: SecretID } : {}),
  };
}

/**
 * Prepends a rename of each local row that still holds a name of the batch: names are unique, and rows may have
 * swapped them. A renamed row loses its hash, so that it is replicated again if this round does not get to it.
 */
function withNamesFreed<T extends AclPolicy | AclRole, Group extends string>(
  scope: Scope,
  table: AclTable<T, Group>,
  batch: readonly T[],
): readonly T[] {
  const renamed = batch.flatMap(({ ID, Name }) => {
    const holder = table.named(scope, Name);
    return holder === undefined || holder.ID === ID ? [] : [{ ...holder, Name: holder.ID, Hash: null }];
  });
  return [...renamed, ...batch];
}

function present<T>(rows: readonly (T | null)[] | null): readonly T[] {
  return (rows ?? []).filter((row) => row !== null);
}

export const policyReplication: ReplicatedKind = {
  kind: "policies",
  noun: "policy",
  list: async (primary, query, { seenIndex: MinQueryIndex, signal }) => {
    const request = requests.AclPolicyListRequest.make({ ...query, MinQueryIndex });
    const { Policies, Index } = await primary.call(methods.aclPolicyList, request, signal);
    return { digests: present(Policies).map(policyDigest), index: Index };
  },
  local: (store) => aclPolicies.all(store).map(policyDigest),
  fetch: async (primary, query, PolicyIDs) => {
    const request = requests.AclPolicyBatchGetRequest.make({ ...query, PolicyIDs });
    const { Policies } = await primary.call(methods.aclPolicyBatchRead, request);
    return batches(AclPolicy, present(Policies)).map(
      (batch) =>
        ({ consensus, store }) =>
          proposeAcl(consensus, aclWrites.setPolicies, {
            Policies: withNamesFreed(store, aclPolicies, batch),
          }),
    );
  },
  remove: (consensus, PolicyIDs) => proposeAcl(consensus, aclWrites.deletePolicies, { PolicyIDs }),
};

export const roleReplication: ReplicatedKind = {
  kind: "roles",
  noun: "role",
  list: async (primary, query, { seenIndex: MinQueryIndex, signal }) => {
    const request = requests.AclRoleListRequest.make({ ...query, MinQueryIndex });
    const { Roles, Index } = await primary.call(methods.aclRoleList, request, signal);
    return { digests: present(Roles).map(roleDigest), index: Index };
  },
  local: (store) => aclRoles.all(store).map(roleDigest),
  fetch: async (primary, query, RoleIDs) => {
    const request = requests.AclRoleBatchGetRequest.make({ ...query, RoleIDs });
    const { Roles } = await primary.call(methods.aclRoleBatchRead, request);
    // Their policies may be replicated later.
    return batches(AclRole, present(Roles)).map(
      (batch) =>
        ({ consensus, store, hasConsulServer }) =>
          proposeAcl(consensus, aclWrites.setRoles, {
            Roles: withNamesFreed(store, aclRoles, batch).map((role) =>
              hasConsulServer ? { ...role, TemplatedPolicies: null } : role,
            ),
            AllowMissingLinks: true,
          }),
    );
  },
  remove: (consensus, RoleIDs) => proposeAcl(consensus, aclWrites.deleteRoles, { RoleIDs }),
};

export const tokenReplicationKind: ReplicatedKind = {
  kind: "tokens",
  noun: "token",
  list: async (primary, query, { seenIndex: MinQueryIndex, signal }) => {
    const request = requests.AclTokenListRequest.make({ ...query, MinQueryIndex, IncludeGlobal: true });
    const { Tokens, Index } = await primary.call(methods.aclTokenList, request, signal);
    return { digests: present(Tokens).map(tokenDigest), index: Index };
  },
  local: (store) =>
    aclTokens
      .all(store)
      .filter(({ Local }) => !Local)
      .map(tokenDigest),
  fetch: async (primary, query, AccessorIDs) => {
    const request = requests.AclTokenBatchGetRequest.make({ ...query, AccessorIDs });
    const { Tokens, Redacted } = await primary.call(methods.aclTokenBatchRead, request);
    if (Redacted) {
      throw new RpcError(
        "failed to retrieve unredacted tokens - replication token in use does not grant acl:write",
      );
    }
    const how = { AllowMissingLinks: true, FromReplication: true };
    return batches(AclToken, present(Tokens)).map(
      (batch) =>
        ({ consensus, hasConsulServer }) =>
          proposeAcl(consensus, aclWrites.setTokens, {
            ...how,
            Tokens: hasConsulServer
              ? batch.map((token) => ({ ...token, Name: "", TemplatedPolicies: null }))
              : batch,
          }),
    );
  },
  remove: (consensus, TokenIDs, Stamp) => proposeAcl(consensus, aclWrites.deleteTokens, { TokenIDs, Stamp }),
};
