/** The `KVS.*` endpoints. Source: Consul's kvs_endpoint.go. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { afterPrefix } from "../../lib/collections/ordered-map.ts";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { kvGet, kvMaxIndex } from "../../state/kv/kv.ts";
import { deletionFloor } from "../../state/kv/tombstones.ts";
import { kvWalk } from "../../state/kv/walk.ts";
import { kvsApply, kvsGet, kvsList, kvsListKeys } from "../../wire/rpc/methods.ts";
import { KVSRequest, type DirEntry, type KeyListRequest } from "../../wire/kv/structs.ts";
import { blockingRead, type Read } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { verifyBeforeWrite } from "../leader/verify-before-write.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { kvPreApply } from "./kv-pre-apply.ts";
import { type SlicedWork, afterWork, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import { unlessRefused } from "../refused.ts";
import { AclFilter } from "../acl-filter.ts";
import type { Scope } from "../../state/store/scope.ts";
import { isHeldWithDelay } from "../locks/held-locks.ts";
import { shrinkTree } from "../namespaces/tree-deletion.ts";
import { permits } from "../../acl/declared-checks.ts";
import { keyRead } from "../../wire/acl/row-checks.ts";
import { type KeyWrite, admitKeyWrite, proposeKeyWrite } from "./key-write.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { casKeepingTtl } from "../../wire/kv/structs.ts";
import { kvIdempotency } from "../txn/idempotency-gate.ts";
import { addsValue } from "../space/new-data.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { entryKey } from "../../wire/rpc/patches/row-keys.ts";

/** Returns false for a failed check-and-set, or a lock that is held or delayed. */
async function apply(server: ServerContext, given: KVSRequest, caller: Caller): Promise<boolean | number> {
  const startMs = server.clock.monotonicMs();
  const request = given.Op === casKeepingTtl ? { ...given, Op: "cas", KeepsTtl: true } : given;
  const { Op, DirEnt, ReturnsIndex } = request;
  const isPossible = kvPreApply(server, caller, { verb: Op, entry: DirEnt });
  const leader = { server, scope: caller.scope };
  const keyWrite: KeyWrite<KVSRequest, number | false | Refusal> = {
    command: kvsCommand,
    body: ReturnsIndex ? { ...request, ReturnsIndex: false } : request,
    author: { kind: "caller", caller },
    addsData: (isSpent) => addsValue(caller.scope, { Verb: Op, DirEnt, TTL: request.TTL }, isSpent),
    idempotency: kvIdempotency(given),
    around:
      Op === "delete-tree" && caller.scope.namespace !== ""
        ? (body, log) => shrinkTree({ server, caller }, request).then(() => log(body))
        : undefined,
  };

  if (!isPossible || (Op === "lock" && isHeldWithDelay(caller.scope, DirEnt))) {
    admitKeyWrite(leader, keyWrite);
    // A deposed leader may have missed the release.
    if (isPossible) await verifyBeforeWrite(server.consensus);
    return false;
  }

  const result = await proposeKeyWrite(leader, keyWrite);
  server.metrics.timer("kvs.apply", server.clock.monotonicMs() - startMs);
  const index = unlessRefused(result, "raft apply failed: ");
  return ReturnsIndex ? index : index !== false;
}

/** The result of a prefix read. `index` is `undefined` if the table index applies. */
interface PrefixResult<T> {
  readonly index: number | undefined;
  readonly rows: readonly T[];
}

/** Takes the table index when the read starts: a later one could cover changes that the read missed. */
function belowRead<T>(
  prefix: ByteString,
  find: (scope: Scope) => MaybeSliced<PrefixResult<T>>,
): Read<readonly T[]> {
  return (scope) => {
    const tablesIndex = kvMaxIndex(scope.unwatched("most results do not report this index"));
    const floor = scope.maxIndex(deletionFloor);
    return afterWork(find(scope), ({ index, rows }: PrefixResult<T>) => {
      // Reading the table's index again records it, for the results that report it.
      return { index: Math.max(index ?? Math.min(tablesIndex, kvMaxIndex(scope)), floor), value: rows };
    });
  };
}

function* entriesBelow(scope: Scope, prefix: ByteString): SlicedWork<PrefixResult<DirEntry>> {
  const rows: DirEntry[] = [];
  const index = yield* kvWalk(scope, prefix, (entry) => void rows.push(entry));
  return { index, rows };
}

const getKey = endpoint({
  method: kvsGet,
  handle: async (server, request, caller) => {
    const { Key } = request;
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const { index, entry } = kvGet(scope, Key);
      return { index, value: entry === undefined ? null : [entry] };
    });
    return { ...meta, Entries: value };
  },
});

const listEntries = endpoint({
  method: kvsList,
  merge: concatLists,
  handle: async (server, request, caller) => {
    const { Key } = request;
    const read = belowRead(Key, (scope) =>
      cachedWork(scope, [kvsList.name, Key], (recording) => entriesBelow(recording, Key)),
    );
    using list = server.checkedLists.follow<DirEntry>(caller, `keys ${Key}`, entryKey);
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller);
    const allowed = await caller.job.run(aclFilter.rows(value, { may: mayReadEntry, list }));
    return { Entries: allowed.length === 0 ? null : allowed, ...aclFilter.markFiltered(meta) };
  },
});

function mayReadEntry(authorizer: Authorizer, { Key }: DirEntry): boolean {
  return permits(authorizer, keyRead, Key);
}

/** Lists key names. Unlimited callers share one list. */
const listKeys = endpoint({
  method: kvsListKeys,
  merge: concatLists,
  handle: async (server, request, caller) => {
    const { Prefix: prefix, Seperator: separator } = request;
    // Each run has its own filter, so that a blocking query uses the current permissions.
    let aclFilter = new AclFilter(caller);
    const read = belowRead(prefix, (scope) => {
      if (caller.authorizer.isUnlimited) {
        return cachedWork(scope, [kvsListKeys.name, { prefix, separator }], (recording) =>
          keysBelow(recording, request, undefined),
        );
      }
      aclFilter = new AclFilter(caller);
      return keysBelow(scope, request, aclFilter);
    });
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    return { Keys: value.length === 0 ? null : value, ...aclFilter.markFiltered(meta) };
  },
});

/** Skips the rest of a folder after this many keys, unless each key must be examined. */
const folderKeysMax = 8;

/** Truncates keys after the first separator following the prefix. Duplicates are adjacent and listed once. */
function* keysBelow(
  scope: Scope,
  { Prefix: prefix, Seperator: separator }: Pick<KeyListRequest, "Prefix" | "Seperator">,
  aclFilter: AclFilter | undefined,
): SlicedWork<PrefixResult<ByteString>> {
  aclFilter?.pinPermissions();
  const rows: ByteString[] = [];
  let folder: ByteString | undefined;
  let folderKeys = 0;

  // Only the root listing uses the table index; other prefixes need every entry's index.
  const maySkip = prefix === "" && aclFilter === undefined;
  const index = yield* kvWalk(scope, prefix, (entry) => {
    if (aclFilter?.keeps(entry, mayReadEntry) === false) return undefined;
    const { Key: key } = entry;
    if (folder !== undefined && key.startsWith(folder)) {
      folderKeys += 1;
      return maySkip && folderKeys >= folderKeysMax ? afterPrefix(folder) : undefined;
    }

    const at = separator === "" ? -1 : key.indexOf(separator, prefix.length);
    folder = at < 0 ? undefined : (key.slice(0, at + separator.length) as ByteString);
    folderKeys = 0;
    rows.push(folder ?? key);
    return undefined;
  });
  return { index, rows };
}

export const kvEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: kvsApply, handle: apply }),
  getKey,
  listEntries,
  listKeys,
];
