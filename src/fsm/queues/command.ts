/** Log command 55: the settings of work queues, the end of delays, and dead letters. */
import { configureQueue, queueSettings } from "../../state/queues/settings.ts";
import { resolveDeadLetters, wakeItems } from "../../state/queues/withheld.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { QueueReply, QueueRequest } from "../../wire/queues/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";
import { features } from "../../wire/gossip/features.ts";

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

export const queueCommand = keyCommand<QueueRequest, QueueReply | Refusal>({
  type: commandType.queue,
  codec: QueueRequest,
  isSparse: true,
  feature: () => features.queues,
  touches: ({ Op, Key, IsPrefix }) =>
    Op === "retry" || Op === "discard" ? [{ name: Key, extent: IsPrefix ? "tree" : "key" }] : [],
  apply,
});
