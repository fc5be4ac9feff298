/** Log command 63: lock queues, barriers and work queues. */
import { acquireLock } from "../../state/locks/acquire.ts";
import { arriveAtBarrier, barrierProgress } from "../../state/locks/barrier.ts";
import { contenderProgress, expireContender, pauseWaiter, progress } from "../../state/locks/waiters.ts";
import { claimItem, finishItem } from "../../state/queues/work-queue.ts";
import { refuseUnknownSession } from "../../state/kv/kv.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { CoordinationRequest, type CoordinationReply } from "../../wire/locks/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";
import { features } from "../../wire/gossip/features.ts";

function apply(scope: Scope, index: number, request: CoordinationRequest): CoordinationReply | Refusal {
  const { Op, Session, Mode } = request;
  switch (Op) {
    case "acquire":
      return refuseUnknownSession(scope, Session) ?? acquireLock(scope, index, request);
    case "arrive":
      return refuseUnknownSession(scope, Session) ?? arriveAtBarrier(scope, index, request);
    case "claim":
      return refuseUnknownSession(scope, Session) ?? claimItem(scope, index, request);
    case "ack":
    case "release":
      return finishItem(scope, index, request);
    case "pause":
      pauseWaiter(scope, index, request);
      return Mode === "barrier" ? barrierProgress(scope, request) : contenderProgress(scope, request);
    case "expire":
      expireContender(scope, index, request);
      return progress("done", index);
    default:
      return new Refusal(`Invalid coordination operation '${String(Op satisfies never)}'`);
  }
}

export const coordinationCommand = keyCommand<CoordinationRequest, CoordinationReply | Refusal>({
  type: commandType.coordination,
  codec: CoordinationRequest,
  isSparse: true,
  feature: () => features.coordination,
  touches: ({ Op, Key }) => (Op === "pause" ? [] : [{ name: Key, extent: Op === "claim" ? "tree" : "key" }]),
  apply,
});
