import { kvSequence } from "../../client/kv/coordination.ts";
import { QueueClaim, queuePrefix } from "../../client/locks/queue-claim.ts";
import { SessionLock } from "../../client/locks/session-lock.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { decodeValue } from "../kv-codecs.ts";
import type { KvCodec } from "../kv-types.ts";
import { acquire } from "../locks/acquire.ts";
import type { Queue } from "../coordination-types.ts";

export function openQueue<T>(exchange: Exchange, name: string, codec: KvCodec<T>): Queue<T> {
  const prefix = queuePrefix(name);
  return {
    push: (value, options = {}) =>
      exchange.write(`queue.push ${prefix}`, options, (client) =>
        kvSequence(client, { key: prefix, ttlMs: options.ttlMs }, codec.encode(value)),
      ),
    claim: async (options = {}) => {
      const claim = new QueueClaim(exchange.client({ ...options, idempotencyKey: undefined }), prefix);
      const held = await acquire(
        exchange,
        {
          name: `an item of ${prefix}`,
          open: (shared) => new SessionLock(claim, shared),
          explainTimeout: () => "none is free",
        },
        options,
      );
      const { item } = claim;
      return {
        ...held,
        key: item.Key,
        fencingToken: item.ModifyIndex,
        deliveries: item.LockIndex,
        // Lazy, since an invalid item would otherwise block the queue for every worker.
        get value() {
          return decodeValue(codec, item);
        },
        ack: async () => {
          if (await claim.acknowledge(held.release)) return;
          throw new ConsulError(`queue.ack ${item.Key}: the claim has ended`, { code: "LOCK_LOST" });
        },
      };
    },
  };
}
