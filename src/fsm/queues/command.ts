/** Log command 55: the settings of work queues, the end of delays, and dead letters. */
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { recordingKeys } from "../../state/kv/history.ts";
import { configureQueue, queueSettings } from "../../state/queues/settings.ts";
import { resolveDeadLetters, wakeItems } from "../../state/queues/withheld.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { queuesFeature } from "../../wire/queues/methods.ts";
import { QueueReply, QueueRequest } from "../../wire/queues/structs.ts";
import { commandType, type Command } from "../command.ts";

function apply(scope: Scope, index: number, request: QueueRequest): QueueReply | Refusal {
  const { Op, Key, Time } = request;
  switch (Op) {
    case "configure":
      return QueueReply.make({ Settings: configureQueue(scope, index, request) });
    case "reset":
      return QueueReply.make({ Count: queueSettings.delete(scope, index, Key) === undefined ? 0 : 1 });
    case "retry":
    case "discard":
      return resolveDeadLetters(scope, index, request);
    case "wake":
      return QueueReply.make({ Count: wakeItems(scope, index, Time) });
    default:
      return new Refusal(`Invalid queue operation '${String(Op satisfies never)}'`);
  }
}

export const queueCommand: Command<QueueRequest, QueueReply | Refusal> = {
  type: commandType.queue,
  codec: QueueRequest,
  isSparse: true,
  feature: () => ({ ...queuesFeature, loggedAs: "queue" }),
  apply: (scope, index, request) => {
    recordLogUse(scope, index, "queue");
    return recordingKeys(scope, { index, stamp: request.Stamp }, () => apply(scope, index, request));
  },
};
