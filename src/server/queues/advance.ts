/** `Queue.Advance`: an acknowledgement and the next claim in one log entry. A refusal changes nothing. */
import * as codes from "../../domain/errors/codes.ts";
import { advanceCommand } from "../../fsm/queues/advance-command.ts";
import { progress } from "../../state/locks/waiters.ts";
import { claimedItem, deliveryOf, refuseDeletingSession } from "../../state/queues/work-queue.ts";
import { acknowledgementOps, queueOf } from "../../wire/queues/acknowledgement.ts";
import { queueAdvance } from "../../wire/queues/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { proposeKeyWrite } from "../kv/key-write.ts";
import { unlessRefused } from "../refused.ts";
import { txnIdempotency } from "../txn/idempotency-gate.ts";
import { features } from "../../wire/gossip/features.ts";

export const advanceEndpoint: AnyEndpoint = endpoint({
  method: queueAdvance,
  handle: async (server, body, caller) => {
    const { scope } = caller;
    const { Session, IdempotencyKey } = body;
    const id = { Key: queueOf(body), Session };
    if (Session === "") throw new RpcError(`${codes.invalidRequest.text}: missing session`);
    if (id.Key === "") throw new RpcError(`${codes.invalidRequest.text}: the key is not a queue item`);
    // Workers use this command unasked, and would keep the logs from ever being compacted.
    if (server.rollbackRequests.isPlannedBelow(features.queueAdvances.level, server.clock.monotonicMs())) {
      throw new RpcError(`${codes.invalidRequest.text}: ?next is suspended after a rollback check`);
    }
    unlessRefused(refuseDeletingSession(scope, Session));
    const idempotency = txnIdempotency({ Ops: acknowledgementOps(body), Branches: null, IdempotencyKey });
    const { Errors, Index } = await proposeKeyWrite(
      { server, scope },
      { command: advanceCommand, body, author: { kind: "caller", caller }, idempotency },
    );
    const reply = progress(Errors === null ? "done" : "failed", Index);
    // The item comes from the state, so a repetition never reports a claim that has ended.
    const Item = claimedItem(scope, id);
    return Item === undefined ? reply : { ...reply, Item, Limits: deliveryOf(scope, id, Item).Limits };
  },
});
