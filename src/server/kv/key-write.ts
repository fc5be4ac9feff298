/**
 * The only way into the log for a command that may write keys. The stages run in this order:
 *
 *     feature gate → mirror check → receipt lookup → disk space → TTL conversion → token removal → stamp → proposal
 *
 * Permissions, lock delays and the gates of locks and claims come before. The state machine checks quotas.
 */
import { propose, proposeLarge } from "../../fsm/propose.ts";
import type { Command } from "../../fsm/command.ts";
import type { Draft, KeyCommand, LeaderFields } from "../../fsm/kv/key-command.ts";
import type { Caller, ScopedContext } from "../context.ts";
import { namedScope } from "../../state/txn/txn.ts";
import { ChangeStamp } from "../../wire/kv/structs.ts";
import type { Idempotency, ReceiptHead } from "../txn/idempotency-gate.ts";
import { announceDiscard, changeStamp } from "../change-stamp.ts";
import { assert } from "../../lib/assert.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { mirrorAccessor } from "../../domain/mirrors.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { refuseMirrored } from "../mirrors/local-writes.ts";
import { requireDiskSpace } from "../space/admission.ts";
import { features } from "../../wire/gossip/features.ts";
import type { RemovalCause } from "../../domain/removal-causes.ts";

/** Only a caller's writes are checked against the mirrors. A caller without an authorizer has no name in histories. */
export type Author =
  | { readonly kind: "caller"; readonly caller: { readonly authorizer: Caller["authorizer"] | undefined } }
  | { readonly kind: "leader" }
  | { readonly kind: "mirror"; readonly name: string };

export const leaderAuthor: Author = { kind: "leader" };

export interface KeyWrite<Body extends LeaderFields, Result> {
  readonly command: KeyCommand<Body, Result>;
  readonly body: Draft<NoInfer<Body>>;
  readonly author: Author;
  /** Shown in the key history, or for a transaction that writes no key in the timeline. */
  readonly cause?: "expire" | "revert" | RemovalCause | undefined;
  readonly idempotency?: Idempotency | undefined;
  /** Tests if the write must be refused while the servers are short of disk space. */
  readonly addsData?: (isSpent: boolean) => boolean;
  /** Wraps the stages after the receipt lookup, so a repetition skips it. It may rewrite the body and the result. */
  readonly around?:
    | ((
        body: Draft<NoInfer<Body>>,
        log: (body: Draft<NoInfer<Body>>) => Promise<NoInfer<Result>>,
      ) => Promise<NoInfer<Result>>)
    | undefined;
  /** Upper bound of the size of a command of many megabytes, which is then encoded in slices. It takes no TTL. */
  readonly largeBytes?: number;
}

/**
 * Resolves to the state machine's result, or to that of the first write with the idempotency key. Rejects like
 * `propose` and `admitKeyWrite`, or with `RpcError` for a key that another request has used.
 */
export function proposeKeyWrite<Body extends LeaderFields, Result>(
  leader: ScopedContext,
  write: KeyWrite<Body, Result>,
): Promise<Result> {
  // An `async` function would add two promises to each write.
  try {
    admitKeyWrite(leader, write);
    const { command, body, idempotency, around } = write;
    const run = (head: ReceiptHead | null): Promise<Result> =>
      around === undefined
        ? logWrite(leader, write, head)
        : around(body, (rewritten) => logWrite(leader, { ...write, body: rewritten }, head));
    if (idempotency === undefined) return run(null);
    const { receipt } = command.keys;
    assert(receipt !== undefined, "a command with an idempotency key leaves a receipt");
    return leader.server.idempotencyGate.apply(leader, idempotency, { run, replay: receipt.resultOf });
  } catch (error) {
    return Promise.reject(error as Error);
  }
}

/**
 * Runs the stages that refuse a write, for an endpoint that may respond or act before it proposes. Throws `RpcError`
 * for an older server, and `MirroredKeysError`.
 */
export function admitKeyWrite<Body extends LeaderFields, Result>(
  { server, scope }: ScopedContext,
  { command: { keys }, body, author }: KeyWrite<Body, Result>,
): void {
  const feature = keys.feature?.(body);
  if (feature !== undefined) server.consensus.gate.require(feature);
  if (author.kind === "caller") refuseMirrored(scope, () => keys.touches(body));
}

function logWrite<Body extends LeaderFields, Result>(
  leader: ScopedContext,
  write: KeyWrite<Body, Result>,
  Idempotency: ReceiptHead | null,
): Promise<Result> {
  const { consensus, clock, expiryClock } = leader.server;
  const { command, body: given, largeBytes: capacity } = write;
  const { keys } = command;
  try {
    if (write.addsData !== undefined) requireDiskSpace(consensus, write.addsData, capacity);
  } catch (error) {
    if (capacity === undefined) reportRefusedRenewal(leader, write);
    throw error;
  }

  // The leader's own expiry times, and those that a revert keeps, are on its clock already. A batch has none.
  const hasTtls = write.author.kind === "caller" && write.cause !== "revert" && capacity === undefined;
  const expiring =
    hasTtls && keys.withExpiries !== undefined
      ? keys.withExpiries(given, (ttlNs) => expiryClock.expiryAfter(clock, ttlNs / millisecondNs))
      : given;
  const Stamp = keys.isKeyless?.(given) === true ? null : keyStamp(leader, write);
  const body = { ...expiring, Token: "", IdempotencyKey: "", Idempotency, Stamp } as unknown as Body;

  // Every rule has been applied, so the command may pass as a plain one.
  const plain: Omit<Command<Body, Result>, "keys"> = command;
  return capacity === undefined
    ? propose(consensus, plain, body)
    : proposeLarge(consensus, plain, { body, capacity, clock });
}

/** Keeps keys from expiring while the writes that renew them are refused for their values. */
function reportRefusedRenewal<Body extends LeaderFields, Result>(
  { server, scope }: ScopedContext,
  { command: { keys }, body }: KeyWrite<Body, Result>,
): void {
  for (const touch of keys.touches(body)) {
    const { name: key, renewal } = touch;
    if (renewal !== undefined) {
      server.writeWaits.recordRefusal({ namespace: namedScope(scope, touch).namespace, key, renewal });
    }
  }
}

/** Returns `null`, which discards the history, while a server keeps none. May propose the history's default rule. */
function keyStamp<Body extends LeaderFields, Result>(
  leader: ScopedContext,
  { command, body, author, cause, largeBytes }: KeyWrite<Body, Result>,
): ChangeStamp | null {
  const { server, scope } = leader;
  const Lists = server.consensus.gate.findOlder(features.bareChanges) === undefined;
  if (!Lists && !server.consensus.gate.has(features.keyHistory)) {
    announceDiscard(server, scope);
    return null;
  }
  // The rule is the cluster's, so a refusal by the write's namespace must not reach it.
  void server.historyLimits.complete({ server: server.unbound ?? server, scope });

  const { Time, AccessorID, Cause } = changeStamp(server, author.kind === "caller" ? author : {});
  let stamp: ChangeStamp = Lists ? { Time, AccessorID, Cause, Lists } : { Time, AccessorID, Cause };
  if (author.kind === "mirror") return { ...stamp, AccessorID: mirrorAccessor(author.name) };
  // The mark is harmless without an item, and a batch is too long to search in one step.
  const mayWriteItem =
    author.kind === "caller" &&
    (largeBytes !== undefined ||
      command.keys.touches(body).some(({ name }) => parentOfSequenceKey(name) !== undefined));
  if (mayWriteItem && server.consensus.gate.has(features.queueStalls)) {
    stamp = { ...stamp, KeepsAttempts: true };
  }
  return cause === undefined ? stamp : { ...stamp, Cause: cause };
}
