/** Log command 54: acknowledges items and, for each that succeeds, claims the next one of its queue. */
import * as codes from "../../domain/errors/codes.ts";
import { claimItem, finishItem } from "../../state/queues/work-queue.ts";
import { features } from "../../wire/gossip/features.ts";
import { claimsOf, queueOf } from "../../wire/queues/acknowledgement.ts";
import { AdvanceRequest } from "../../wire/queues/structs.ts";
import { TxnResponse, type TxnError } from "../../wire/txn/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";

/**
 * Has the result type and the receipt of a plain acknowledgement's transaction, so either can repeat the other. Unlike
 * in a transaction, an error concerns only its own item, and `Index` is 0 only if all have failed.
 */
export const advanceCommand = keyCommand<AdvanceRequest, TxnResponse>({
  type: commandType.queueAdvance,
  codec: AdvanceRequest,
  isSparse: true,
  feature: ({ Also }) => (Also === null ? features.queueAdvances : features.sharedAdvances),
  touches: (request) => [{ name: queueOf(request), extent: "tree" }],
  receipt: {
    responseOf: (result) => (result.Index === 0 ? undefined : result),
    resultOf: (response) => response,
  },
  apply: (scope, index, request) => {
    const claims = claimsOf(request);
    const errors: TxnError[] = [];
    for (const [OpIndex, { Key, Session }] of claims.entries()) {
      if (Session !== "" && finishItem(scope, index, { Op: "ack", Key, Session }).Status === "done") {
        claimItem(scope, index, { Key: queueOf({ Key }), Session });
      } else errors.push({ OpIndex, What: codes.sessionCheckFailed.text });
    }

    return TxnResponse.make({
      Index: errors.length < claims.length ? index : 0,
      Errors: errors.length > 0 ? errors : null,
    });
  },
});
