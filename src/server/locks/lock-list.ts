/** Lists the holders and waiters of locks, queued or plain. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { listedLocksMax } from "../../domain/kv-limits.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { plainHolder } from "../../state/locks/acquire.ts";
import {
  activeContenders,
  contenders,
  getContender,
  isWaiting,
  occupiesSlot,
} from "../../state/locks/contenders.ts";
import { AcquisitionTimes } from "../../state/locks/acquisition-times.ts";
import { kvHistoryIndex } from "../../state/kv/history.ts";
import { lockedKeys } from "../../state/kv/find.ts";
import { kvMaxIndex } from "../../state/kv/kv.ts";
import { kvs } from "../../state/kv/tables.ts";
import { sessionGet } from "../../state/sessions/session.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Contender, LockList, LockListRequest, LockParty } from "../../wire/locks/structs.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import type { Caller, ServerContext } from "../context.ts";
import { permits } from "../../acl/declared-checks.ts";
import { keyRead, sessionRead } from "../../wire/acl/row-checks.ts";
import { escapeKey } from "../../state/store/escape-key.ts";

/** A page ends with the lock at which it has this many holders and waiters. */
const partiesMax = 10_000;
const noKey = "" as ByteString;

interface Page {
  readonly locks: readonly (readonly [ByteString, readonly Contender[]])[];
  readonly next: ByteString;
}

export async function listLocks(
  server: ServerContext,
  request: LockListRequest,
  caller: Caller,
): Promise<LockList> {
  let aclFilter = new AclFilter(caller);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    if (!request.IsPrefix) return readKey(scope, request);
    aclFilter = new AclFilter(caller);
    return readPrefix(scope, request, aclFilter);
  });
  const describe = (row: Contender): LockParty => partyOf(caller.scope, caller.authorizer, row);
  const Locks = value.locks.map(([Key, rows]) => ({
    Key,
    Holders: rows.filter(occupiesSlot).map(describe),
    Waiters: rows.filter(isWaiting).map(describe),
  }));
  return { Locks, Next: value.next, ...aclFilter.markFiltered(meta) };
}

const lastIndex = (scope: Scope): number =>
  Math.max(kvMaxIndex(scope), contenders.lastIndex(scope), scope.maxIndex(kvHistoryIndex));

function readKey(scope: Scope, { Key, Session }: LockListRequest): ReadResult<Page> {
  // A holder that monitors its lock depends on its own row only.
  const found = Session === "" ? undefined : getContender(scope, { Key, Session });
  if (found !== undefined && found.State !== "paused") {
    return { index: found.ModifyIndex, value: { locks: [[Key, [found]]], next: noKey } };
  }
  const rows = rowsOf(scope, Key, new AcquisitionTimes(scope)).filter(
    (row) => Session === "" || row.Session.toLowerCase() === Session.toLowerCase(),
  );
  return { index: lastIndex(scope), value: { locks: rows.length === 0 ? [] : [[Key, rows]], next: noKey } };
}

/** O(locked keys under the prefix). */
function readPrefix(
  scope: Scope,
  { Key: prefix, After, Limit }: LockListRequest,
  aclFilter: AclFilter,
): ReadResult<Page> {
  const keys = new Set(lockedKeys(scope, prefix));
  for (const { Key, State } of contenders.all(scope, escapeKey(prefix))) {
    if (State !== "paused") keys.add(Key);
  }

  aclFilter.pinPermissions();
  const readable = [...keys].filter((key) =>
    aclFilter.keeps(key, (authorizer) => permits(authorizer, keyRead, key)),
  );
  const remaining = readable.filter((key) => key > After).sort();

  const locks: Page["locks"][number][] = [];
  const times = new AcquisitionTimes(scope);
  let parties = 0;
  for (const key of remaining) {
    const rows = rowsOf(scope.unwatched("the scans above cover each listed lock"), key, times);
    parties += rows.length;
    if (locks.push([key, rows]) >= Math.min(Limit, listedLocksMax) || parties >= partiesMax) break;
  }

  const next = locks.length < remaining.length ? locks.at(-1)?.[0] : undefined;
  return { index: lastIndex(scope), value: { locks, next: next ?? noKey } };
}

function rowsOf(scope: Scope, key: string, times: AcquisitionTimes): readonly Contender[] {
  const active = activeContenders(scope, key);
  // A plain holder that a queue has adopted has no time either.
  const isUndated = (row: Contender): boolean => row.State === "holding" && row.Since === 0;
  const entry = active.length === 0 || active.some(isUndated) ? kvs.get(scope, key) : undefined;
  if (entry === undefined || entry.Session === "") return active;
  return (active.length === 0 ? [plainHolder(entry)] : active).map((row) =>
    isUndated(row) ? { ...row, Since: times.find(entry) } : row,
  );
}

function partyOf(scope: Scope, authorizer: Authorizer, row: Contender): LockParty {
  const { Session, Mode, Limit, Since } = row;
  const session = sessionGet(scope, Session);
  const { Name = "", Node = "" } =
    session !== undefined && permits(authorizer, sessionRead, session.Node) ? session : {};
  const Index = isWaiting(row) ? row.CreateIndex : row.ModifyIndex;
  const LockDelay = row.State === "delaying" ? row.TimeoutMs * millisecondNs : 0;
  return { Session, Name, Node, Mode, Limit, Index, Since, LockDelay };
}
