/** Endpoints of the key history. Versions need the same permissions as the key itself. */
import { encodeCounter } from "../../domain/counter-value.ts";
import * as codes from "../../domain/errors/codes.ts";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import { shownAuthor } from "../activity/shown-author.ts";
import { listsChanges } from "../../state/kv/history-limits.ts";
import { kvHistoryIndex, readKeyHistory } from "../../state/kv/history.ts";
import { kvDeletedEntry, kvDeletedKeys, kvVersions, kvWasCounter } from "../../state/kv/versions.ts";
import { kvGet } from "../../state/kv/kv.ts";
import * as methods from "../../wire/rpc/history-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  KeyHistoryCommand,
  type DeletedKeys,
  type DeletedKeysRequest,
  type KeyPurgeRequest,
  type KeyRevertRequest,
  type KeyVersions,
  type KeyVersionsRequest,
} from "../../wire/kv/history.ts";
import { DirEntry, KVSRequest, type KvOp } from "../../wire/kv/structs.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import {
  endpoint,
  type AnyEndpoint,
  type Caller,
  type ServerContext,
  type ScopedContext,
} from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { authorizeKvOperation } from "./kv-pre-apply.ts";
import { kvs, kvHistoryLog } from "../../state/kv/tables.ts";
import { permits } from "../../acl/declared-checks.ts";
import { keyRead } from "../../wire/acl/row-checks.ts";
import { admitKeyWrite, proposeKeyWrite } from "./key-write.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { extendedTxnCommand } from "../../fsm/txn/commands.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { requireDiskSpace } from "../space/admission.ts";
import { features } from "../../wire/gossip/features.ts";

function recordingOf({ server, scope }: ScopedContext, key: string): string {
  if (!server.consensus.gate.has(features.keyHistory)) return "mixed-cluster";
  const rule = kvHistoryLog.read(scope).limits.ruleOf(key);
  if (!listsChanges(rule)) return rule.MaxVersions === 0 ? "off" : "on";
  return server.consensus.gate.findOlder(features.bareChanges) === undefined ? "changes" : "mixed-cluster";
}

function withAuthor<Change extends { readonly AccessorID: string; readonly Version: number }>(
  { scope, authorizer }: Caller,
  change: Change,
): Change {
  const { AccessorID, Version: Index } = change;
  return { ...change, Author: shownAuthor(scope, { AccessorID, Index }, authorizer) };
}

async function versions(
  server: ServerContext,
  request: KeyVersionsRequest,
  caller: Caller,
): Promise<KeyVersions> {
  const { Key, Version, WithValues } = request;
  let PurgeIndex = 0;
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    PurgeIndex = readKeyHistory(scope).purgeIndex;
    return kvVersions(scope, Key);
  });
  const Versions = value
    .filter((one) => (Version === 0 || one.Version === Version) && !(WithValues && one.ValueOmitted))
    .map((one) => withAuthor(caller, WithValues ? one : { ...one, Value: null }));
  return { Versions, Recording: recordingOf({ server, scope: caller.scope }, Key), PurgeIndex, ...meta };
}

async function deleted(
  server: ServerContext,
  request: DeletedKeysRequest,
  caller: Caller,
): Promise<DeletedKeys> {
  const { Prefix: prefix, After: after, Limit: limit, All: all } = request;
  let aclFilter = new AclFilter(caller);
  let PurgeIndex = 0;
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    const { authorizer } = caller;
    aclFilter = new AclFilter(caller);
    aclFilter.pinPermissions();
    PurgeIndex = readKeyHistory(scope).purgeIndex;

    const mayReadAll = authorizer.isUnlimited;
    const mayReadSome = authorizer.maySome("key:read");
    const rows = kvs.scan(scope, prefix).clone();
    let isFiltered = false;
    const isVisible = (key: string): boolean => {
      if (mayReadAll || (mayReadSome && permits(authorizer, keyRead, key))) return true;
      // Reports the first deleted key that is hidden, and looks up no others.
      isFiltered ||= !rows.has(key) && !aclFilter.keeps(key, () => false);
      return false;
    };
    return kvDeletedKeys(scope, { prefix, after, limit, all, isVisible });
  });

  const { keys, total: Total, hasMore } = value;
  const Keys = keys.map((one) => withAuthor(caller, one));
  const Next = (hasMore ? Keys.at(-1)?.Key : undefined) ?? ("" as ByteString);
  return {
    Keys,
    Total,
    Next,
    Recording: recordingOf({ server, scope: caller.scope }, prefix),
    PurgeIndex,
    ...aclFilter.markFiltered(meta),
  };
}

/**
 * Writes a version's value and flags as a new version, or repeats its deletion. A lock on the key stays. A deleted
 * queue item returns with its delay, or as a dead letter. A counter returns with its mark.
 */
async function revert(server: ServerContext, request: KeyRevertRequest, caller: Caller): Promise<boolean> {
  const { Key, Version, CAS, ModifyIndex } = request;
  const entry = DirEntry.make({ Key });
  authorizeKvOperation(caller, { verb: "set", entry });
  const leader = { server, scope: caller.scope };
  const write = { command: kvsCommand, author: { kind: "caller", caller }, cause: "revert" } as const;
  admitKeyWrite(leader, { ...write, body: KVSRequest.make({ Op: "set", DirEnt: entry }) });

  const { value: known } = await caller.job.run(kvVersions(caller.scope, Key));
  const wanted = known.find((one) => one.Version === Version);
  if (wanted === undefined) {
    throw new RpcError(`${codes.unknownVersion.text}: key ${quoteGoBytes(Key)} has no version ${Version}`);
  }
  if (wanted.ValueOmitted) {
    throw new RpcError(
      `${codes.unknownVersion.text}: the value of version ${Version} of key ${quoteGoBytes(Key)} was not kept`,
    );
  }
  const { Deleted, Value, Flags } = wanted;
  requireDiskSpace(server.consensus, () => !Deleted);

  // Read in the tick of the proposal, since a renewal or a step of the clock moves it.
  const storedExpiry = (): number => kvGet(caller.scope, Key).entry?.ExpiresAt ?? 0;
  const isItem = !Deleted && parentOfSequenceKey(Key) !== undefined;
  const last = isItem ? await caller.job.run(kvDeletedEntry(caller.scope, Key)) : undefined;
  if (last?.Item !== undefined && last.Item.State !== "") {
    const DirEnt = DirEntry.make({
      Key,
      Value,
      Flags,
      ModifyIndex,
      LockIndex: last.LockIndex,
      Item: last.Item,
      ExpiresAt: storedExpiry(),
    });
    const KV = TxnKVOp.make({ Verb: CAS ? "restore-cas" : "restore", DirEnt });
    const body = TxnRequest.make({ Ops: [TxnOp.make({ KV })] });
    return (await proposeKeyWrite(leader, { ...write, command: extendedTxnCommand, body })).Errors === null;
  }

  const deleteOp = CAS ? "delete-cas" : "delete";
  const setOp = CAS ? "cas" : "set";
  const Op: KvOp = Deleted ? deleteOp : setOp;
  const LockIndex = kvGet(caller.scope, Key).entry?.LockIndex ?? 0;
  const wasCounter = !Deleted && (await caller.job.run(kvWasCounter(caller.scope, Key, Version)));
  const ExpiresAt = Deleted ? 0 : storedExpiry();
  const DirEnt = DirEntry.make({ Key, Value, Flags, LockIndex, ModifyIndex, ExpiresAt });

  if (wasCounter) {
    const mark = TxnKVOp.make({
      Verb: "add",
      DirEnt: DirEntry.make({ Key, Value: encodeCounter(0n), LockIndex }),
    });
    const Ops = [TxnKVOp.make({ Verb: Op, DirEnt }), mark].map((KV) => TxnOp.make({ KV }));
    const body = TxnRequest.make({ Ops });
    return (await proposeKeyWrite(leader, { ...write, command: extendedTxnCommand, body })).Errors === null;
  }

  const result = await proposeKeyWrite(leader, { ...write, body: KVSRequest.make({ Op, DirEnt }) });
  return unlessRefused(result, "raft apply failed: ") !== false;
}

async function purge(
  server: ServerContext,
  { Key, IsPrefix }: KeyPurgeRequest,
  caller: Caller,
): Promise<boolean> {
  authorizeKvOperation(caller, { verb: IsPrefix ? "delete-tree" : "delete", entry: DirEntry.make({ Key }) });
  const Op = IsPrefix ? "purge-tree" : "purge";
  const SkipsCompaction = server.consensus.gate.has(features.format7);
  await propose(server.consensus, kvHistoryCommand, KeyHistoryCommand.make({ Op, Key, SkipsCompaction }));
  return true;
}

const readLimits = endpoint({
  method: methods.kvsHistoryLimits,
  handle: async (server, request, caller) => {
    const { value: Limits, meta } = await blockingRead({ server, caller }, request, (scope) => {
      return { index: scope.maxIndex(kvHistoryIndex), value: readKeyHistory(scope).limits.toStruct() };
    });
    return { Limits, ...meta };
  },
});

export const kvHistoryEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: methods.kvsVersions, handle: versions }),
  endpoint({ method: methods.kvsDeleted, handle: deleted }),
  endpoint({ method: methods.kvsRevert, handle: revert }),
  endpoint({ method: methods.kvsPurge, handle: purge }),
  endpoint({
    method: methods.kvsSetHistoryLimits,
    handle: async (server, { Limits }, { scope }) => {
      await server.historyLimits.replace({ server, scope }, Limits);
      return true;
    },
  }),
  endpoint({
    method: methods.kvsSetHistoryRule,
    handle: async (server, { Rule }, { scope }) => {
      await server.historyLimits.merge({ server, scope }, Rule);
      return true;
    },
  }),
  readLimits,
];
