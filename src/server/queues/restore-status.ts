/** `Queue.RestoreStatus`: lets an import find out, before its first write, if it can keep the states of items. */
import { itemRestoreRefusals, itemRestoreStatus } from "../../wire/queues/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { features } from "../../wire/gossip/features.ts";

export const restoreStatusEndpoint: AnyEndpoint = endpoint({
  method: itemRestoreStatus,
  handle: async ({ consensus }) => {
    if (consensus.gate.has(features.queueRestores)) return true;
    // The caller needs no permission, so the refusal names no server.
    throw new RpcError(itemRestoreRefusals.unsupported);
  },
});
