/** The `Queue.*` endpoints. */
import { permits } from "../../acl/declared-checks.ts";
import * as codes from "../../domain/errors/codes.ts";
import { rangeBytesMax } from "../../domain/kv-limits.ts";
import { attemptsCeiling, delayProblem, queueRowsMax } from "../../domain/queues.ts";
import { queueCommand } from "../../fsm/coordination/queue-command.ts";
import { propose } from "../../fsm/propose.ts";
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
import type { DirEntry } from "../../wire/structs/kv.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { changeStamp } from "../change-stamp.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { refuseMirrored } from "../mirrors/local-writes.ts";
import { unlessRefused } from "../refused.ts";

const noKey = "" as ByteString;

function requestProblem({ Op, Key, MaxAttempts, Backoff, MaxBackoff }: QueueRequest): string | undefined {
  if (!["configure", "reset", "retry", "discard"].includes(Op)) return "unknown operation";
  if (Key === "") return "missing key";
  if ((MaxAttempts ?? 0) > attemptsCeiling) return `a queue can allow at most ${attemptsCeiling} attempts`;
  return delayProblem("backoff", Backoff) ?? delayProblem("maximum backoff", MaxBackoff);
}

/** Handles the dead letters of a queue in batches, each of which follows the keys of the one before. */
async function apply(server: ServerContext, request: QueueRequest, caller: Caller): Promise<QueueReply> {
  const { Op, Key, IsPrefix } = request;
  const problem = requestProblem(request);
  if (problem !== undefined) throw new RpcError(`${codes.invalidRequest.text}: ${problem}`);
  if (Op === "retry" || Op === "discard") refuseMirrored(caller.scope, Key, IsPrefix ? "tree" : "key");
  let [After, Count] = [noKey, 0];
  for (;;) {
    const Stamp = changeStamp(server, { caller, keysOf: caller.scope });
    const logged = { ...request, After, Token: "", Stamp };
    const reply = unlessRefused(await propose(server.consensus, queueCommand, logged));
    Count += reply.Count;
    if (reply.Next === "") return { ...reply, Count };
    After = reply.Next;
  }
}

interface Paging<Row> {
  readonly limit: number;
  readonly keyOf: (row: Row) => ByteString;
  readonly isReadable: (row: Row) => boolean;
  readonly bytesOf?: (row: Row) => number;
}

/** Takes readable rows until the page is full. `next` is "" if none follows. */
function takePage<Row>(
  all: Iterable<Row>,
  { limit, keyOf, isReadable, bytesOf }: Paging<Row>,
): { readonly rows: readonly Row[]; readonly next: ByteString } {
  const rows: Row[] = [];
  let bytes = 0;
  for (const row of all) {
    if (!isReadable(row)) continue;
    const last = rows.at(-1);
    const isFull = rows.length >= Math.min(limit, queueRowsMax) || bytes >= rangeBytesMax;
    if (isFull && last !== undefined) return { rows, next: keyOf(last) };
    rows.push(row);
    bytes += keyOf(row).length + (bytesOf?.(row) ?? 0);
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
    const { rows, next } = takePage(IsPrefix ? queuePrefixes(scope, Key, After || undefined) : [Key], {
      limit,
      keyOf: (prefix) => prefix,
      isReadable: (prefix) => aclFilter.keeps((authorizer) => permits(authorizer, methods.queueRead, prefix)),
    });
    const Queues = rows.map((prefix) => queueStatusOf(scope, prefix));
    return { index: queuesIndex(scope), value: { Queues, Next: next } };
  });
  return { ...value, ...aclFilter.markFiltered(meta) };
}

async function listDeadLetters(
  server: ServerContext,
  request: QueueListRequest,
  caller: Caller,
): Promise<DeadLetterList> {
  let aclFilter = new AclFilter(caller);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
    aclFilter = new AclFilter(caller);
    const { rows, next } = takePage(deadLetters(scope, request.Key, request.After), {
      limit: request.Limit,
      keyOf: ({ Key }) => Key,
      isReadable: ({ Key }) => aclFilter.keeps((authorizer) => permits(authorizer, keyRead, Key)),
      bytesOf: ({ Value }) => Value?.length ?? 0,
    });
    return { index: queuesIndex(scope), value: { Letters: rows.map(toDeadLetter), Next: next } };
  });
  return { ...value, ...aclFilter.markFiltered(meta) };
}

function toDeadLetter({ Key, Value, Flags, LockIndex, ExpiresAt, Item }: DirEntry): DeadLetter {
  const { Reason = "", Since: Time = 0 } = Item ?? {};
  return { Key, Value, Flags, Attempts: LockIndex, Reason, Time, ExpiresAt };
}

export const queueEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: methods.queueApply, handle: apply }),
  endpoint({ method: methods.queueStatus, handle: listQueues }),
  endpoint({ method: methods.queueDeadLetters, handle: listDeadLetters }),
];
