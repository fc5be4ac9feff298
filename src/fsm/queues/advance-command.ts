/** Log command 54: acknowledges an item and, only if that succeeds, claims the next one of its queue. */
import * as codes from "../../domain/errors/codes.ts";
import { claimItem, finishItem } from "../../state/queues/work-queue.ts";
import { features } from "../../wire/gossip/features.ts";
import { queueOf } from "../../wire/queues/acknowledgement.ts";
import { AdvanceRequest } from "../../wire/queues/structs.ts";
import { TxnResponse } from "../../wire/txn/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";
import { txnRules } from "../txn/commands.ts";

/** Has the result type and the receipt of a plain acknowledgement's transaction, so either can repeat the other. */
export const advanceCommand = keyCommand<AdvanceRequest, TxnResponse>({
  type: commandType.queueAdvance,
  codec: AdvanceRequest,
  isSparse: true,
  feature: () => features.queueAdvances,
  touches: (request) => [{ name: queueOf(request), extent: "tree" }],
  receipt: txnRules.receipt,
  apply: (scope, index, { Key, Session }) => {
    if (Session === "" || finishItem(scope, index, { Op: "ack", Key, Session }).Status !== "done") {
      return TxnResponse.make({ Errors: [{ OpIndex: 0, What: codes.sessionCheckFailed.text }] });
    }
    claimItem(scope, index, { Key: queueOf({ Key }), Session });
    return TxnResponse.make({ Index: index });
  },
});
