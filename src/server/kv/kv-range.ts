/** `KVS.Range`: one page of a range of keys, in either order, at the latest or an earlier index. It never blocks. */
import * as codes from "../../domain/errors/codes.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { rangeBytesMax, rangeRowsMax } from "../../domain/kv-limits.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { afterPrefix } from "../../lib/collections/ordered-map.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import { latestRevision, RevisionCursor, revisionProblem, type KeyRange } from "../../state/kv/revisions.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { kvsRange } from "../../wire/rpc/range-methods.ts";
import type { DirEntry, KeyRangePage, KeyRangeRequest } from "../../wire/kv/structs.ts";
import { AclFilter } from "../acl-filter.ts";
import { readMeta } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { permits } from "../../acl/declared-checks.ts";
import { keyRead } from "../../wire/acl/row-checks.ts";

/** Greater than every byte string. */
const afterAllKeys = "\u0100";
/** Keys examined between two chances to yield. */
const batchKeys = 512;

type Rows = Pick<KeyRangePage, "Keys" | "Entries" | "Next">;

async function readRange(
  server: ServerContext,
  request: KeyRangeRequest,
  caller: Caller,
): Promise<KeyRangePage> {
  const { scope } = caller;
  if (request.RequireConsistent) await server.consensus.verifyLeader();
  const index = request.At === 0 ? latestRevision(scope) : request.At;
  checkIndex(server, scope, index);
  const meta = readMeta(server, request, index);
  const cursor = await caller.job.run(RevisionCursor.open(scope, index, rangeOf(request)));
  if (request.After !== "") cursor.skip(rowExtent(request, request.After));
  const aclFilter = new AclFilter(caller);
  const rows = await caller.job.run(pageOf(request, { cursor, aclFilter, index }));
  return { ...rows, ...aclFilter.markFiltered(meta) };
}

function checkIndex({ consensus }: ServerContext, scope: Scope, index: number): void {
  if (index > Math.max(latestRevision(scope), consensus.status().appliedIndex)) {
    throw new RpcError(`${codes.notReached.text}: this server has not applied index ${index}`);
  }
  const problem = revisionProblem(scope, index);
  if (problem !== undefined) throw new RpcError(`${codes.outOfReach.text}: ${problem}`);
}

function rangeOf({ Key, Rows, Start, End, Reverse: isDescending }: KeyRangeRequest): KeyRange {
  const end = Rows === "key" ? `${Key}\0` : (afterPrefix(Key) ?? afterAllKeys);
  return { start: Start > Key ? Start : Key, end: End !== "" && End < end ? End : end, isDescending };
}

/** Returns the keys that share a row with `key`: its folder, or only itself. `start` is the name of the row. */
function rowExtent(
  { Key, Rows, Separator }: KeyRangeRequest,
  key: ByteString,
): { start: ByteString; end: string } {
  const hasFolders = Rows === "names" && Separator !== "" && key.startsWith(Key);
  const at = hasFolders ? key.indexOf(Separator, Key.length) : -1;
  if (at < 0) return { start: key, end: `${key}\0` };
  const start = key.slice(0, at + Separator.length) as ByteString;
  return { start, end: afterPrefix(start) ?? afterAllKeys };
}

function mayRead(authorizer: Authorizer, key: string): boolean {
  return permits(authorizer, keyRead, key);
}

interface Walk {
  readonly cursor: RevisionCursor;
  readonly aclFilter: AclFilter;
  readonly index: number;
}

/** Skips unreadable keys first, so that neither a refusal nor the cursor depends on them. */
function* pageOf(request: KeyRangeRequest, { cursor, aclFilter, index }: Walk): SlicedWork<Rows> {
  const limit = Math.min(request.Limit === 0 ? Infinity : request.Limit, rangeRowsMax);
  const isNames = request.Rows === "names";
  const names: ByteString[] = [];
  const entries: DirEntry[] = [];
  let bytes = 0;
  let seen = 0;

  let key = cursor.next();
  for (; key !== undefined; key = cursor.next()) {
    seen += 1;
    if (seen % batchKeys === 0) yield;
    const { Key, existed, entry, isKnown } = key;
    if (!existed || !aclFilter.keeps(Key, mayRead)) continue;
    if (names.length >= limit || bytes >= rangeBytesMax) break;
    // The name of a deleted key is part of its history, and is gone with it.
    if (entry === undefined && !(isNames && isKnown)) {
      throw new RpcError(
        `${codes.outOfReach.text}: the history lacks ${quoteGoBytes(Key)} at index ${index}`,
      );
    }

    const row = rowExtent(request, Key);
    cursor.skip(row);
    names.push(row.start);
    bytes += row.start.length;
    if (isNames || entry === undefined) continue;
    entries.push(entry);
    bytes += entry.Value?.length ?? 0;
  }

  const Next = (key && names.at(-1)) ?? ("" as ByteString);
  return isNames ? { Keys: names, Entries: null, Next } : { Keys: null, Entries: entries, Next };
}

export const kvRangeEndpoints: readonly AnyEndpoint[] = [endpoint({ method: kvsRange, handle: readRange })];
