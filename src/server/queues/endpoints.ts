/** The `Queue.*` endpoints. */
import { enforce, permits } from "../../acl/declared-checks.ts";
import * as codes from "../../domain/errors/codes.ts";
import { rangeBytesMax } from "../../domain/kv-limits.ts";
import { attemptsCeiling, delayProblem, queueRowsMax } from "../../domain/queues.ts";
import { queueCommand } from "../../fsm/queues/command.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { queuePrefixes, queuesIndex, queueStatusOf } from "../../state/queues/status.ts";
import { deadLetters } from "../../state/queues/withheld.ts";
import { keyRead } from "../../wire/acl/row-checks.ts";
import * as methods from "../../wire/queues/methods.ts";
import type {
  DeadLetter,
  DeadLetterList,
  QueueList,
  QueueListRequest,
  QueueReply,
  QueueRequest,
} from "../../wire/queues/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead, withIndex } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Checks } from "../../wire/acl/access.ts";
import { proposeKeyWrite } from "../kv/key-write.ts";
import { advanceEndpoint } from "./advance.ts";
import { restoreStatusEndpoint } from "./restore-status.ts";

const noKey = "" as ByteString;

function requestProblem(request: QueueRequest): string | undefined {
  const { Op, Key, MaxAttempts, MaxStalls, Backoff, MaxBackoff } = request;
  if (!["configure", "reset", "retry", "discard"].includes(Op)) return "unknown operation";
  if (Key === "") return "missing key";
  if ((MaxAttempts ?? 0) > attemptsCeiling) return `a queue can allow at most ${attemptsCeiling} attempts`;
  if ((MaxStalls ?? 0) > attemptsCeiling) return `a queue can allow at most ${attemptsCeiling} stalls`;
  return delayProblem("backoff", Backoff) ?? delayProblem("maximum backoff", MaxBackoff);
}

/** Handles the dead letters of a queue in batches. Each follows the keys of the one before, and is authorized anew. */
async function apply(server: ServerContext, request: QueueRequest, caller: Caller): Promise<QueueReply> {
  const problem = requestProblem(request);
  if (problem !== undefined) throw new RpcError(`${codes.invalidRequest.text}: ${problem}`);
  const write = { command: queueCommand, author: { kind: "caller", caller } } as const;
  let After = noKey;
  let Count = 0;
  for (;;) {
    const body = { ...request, After };
    const reply = unlessRefused(await proposeKeyWrite({ server, scope: caller.scope }, { ...write, body }));
    Count += reply.Count;
    if (reply.Next === "") return { ...reply, Count };
    After = reply.Next;
    await caller.job.checkpoint();
    await caller.refresh?.();
    enforce(caller.authorizer, methods.queueWrite, request);
  }
}

interface Paging<Source, Row> {
  readonly limit: number;
  readonly aclFilter: AclFilter;
  /** Applies to the key. */
  readonly checks: Checks<string>;
  readonly keyOf: (source: Source) => ByteString;
  readonly rowOf: (source: Source) => Row;
  /** Size of a row, without its key. */
  readonly bytesOf: (row: Row) => number;
}

/** Takes readable rows until the page is full. Unreadable ones have no bound. `next` is "" if none follows. */
function* takePage<Source, Row>(
  all: Iterable<Source>,
  { limit, aclFilter, checks, keyOf, rowOf, bytesOf }: Paging<Source, Row>,
): SlicedWork<{ readonly rows: readonly Row[]; readonly next: ByteString }> {
  aclFilter.pinPermissions();
  const rows: Row[] = [];
  let last = noKey;
  let bytes = 0;
  let count = 0;
  for (const source of all) {
    count += 1;
    if (count > 1) yield;
    const key = keyOf(source);
    if (aclFilter.keeps(key, (authorizer) => permits(authorizer, checks, key))) {
      const isFull = rows.length >= Math.min(limit, queueRowsMax) || bytes >= rangeBytesMax;
      if (isFull && rows.length > 0) return { rows, next: last };
      const row = rowOf(source);
      rows.push(row);
      last = key;
      bytes = bytes + key.length + bytesOf(row);
    }
  }
  return { rows, next: noKey };
}

async function listQueues(
  server: ServerContext,
  request: QueueListRequest,
  caller: Caller,
): Promise<QueueList> {
  const { Key, IsPrefix, After, Limit: limit } = request;
  let aclFilter = new AclFilter(caller);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    aclFilter = new AclFilter(caller);
    const index = queuesIndex(scope);
    const page = takePage(IsPrefix ? queuePrefixes(scope, Key, After || undefined) : [Key], {
      limit,
      aclFilter,
      checks: methods.queueRead,
      keyOf: (prefix) => prefix,
      // The prefixes depend on all queues. Counts from a later slice are newer than the index, so no change is missed.
      rowOf: (prefix) => queueStatusOf(IsPrefix ? caller.scope : scope, prefix),
      bytesOf: ({ Settings }) => Settings?.Prefix.length ?? 0,
    });
    return withIndex(index, page);
  });
  return { Queues: value.rows, Next: value.next, ...aclFilter.markFiltered(meta) };
}

async function listDeadLetters(
  server: ServerContext,
  request: QueueListRequest,
  caller: Caller,
): Promise<DeadLetterList> {
  let aclFilter = new AclFilter(caller);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    aclFilter = new AclFilter(caller);
    const index = queuesIndex(scope);
    const page = takePage(deadLetters(scope, request.Key, request.After), {
      limit: request.Limit,
      aclFilter,
      checks: keyRead,
      keyOf: ({ Key }) => Key,
      rowOf: toDeadLetter,
      bytesOf: ({ Value }) => Value?.length ?? 0,
    });
    return withIndex(index, page);
  });
  return { Letters: value.rows, Next: value.next, ...aclFilter.markFiltered(meta) };
}

function toDeadLetter({ Key, Value, Flags, LockIndex, ExpiresAt, Item }: DirEntry): DeadLetter {
  const { Reason = "", Since: Time = 0, Stalls = 0 } = Item ?? {};
  return { Key, Value, Flags, Attempts: LockIndex, Stalls, Reason, Time, ExpiresAt };
}

export const queueEndpoints: readonly AnyEndpoint[] = [
  advanceEndpoint,
  restoreStatusEndpoint,
  endpoint({ method: methods.queueApply, handle: apply }),
  endpoint({ method: methods.queueStatus, handle: listQueues }),
  endpoint({ method: methods.queueDeadLetters, handle: listDeadLetters }),
];
