/** Keeps writes away from servers that would silently drop their fields and values from after Consul 1.16. */
import { type ServerPool, VersionGate } from "../gossip/version-gate.ts";
import { MsgpackWriter, type AddedField } from "../msgpack/writer.ts";
import type { Codec } from "../schema/codec.ts";
import type { Rpc, RpcMethod } from "./method.ts";
import { retainOrCall } from "./retained.ts";
import { features, ownFeatureLevel, type Feature } from "../gossip/features.ts";

interface Receivers {
  readonly pool: ServerPool;
  readonly datacenter: string;
}

/** Names an addition in a message, without an article: `field Ports`. */
export function additionText({ noun = "field", name }: AddedField): string {
  return `${noun} ${name}`;
}

/** Returns the lowest feature level at which a server keeps the addition. */
export function requiredLevel({ level = features.addedFields.level }: AddedField): number {
  return level;
}

/** Returns a field or value in `value` that Consul 1.16 lacks: the first of the highest feature level. */
export function findAddition<T>(codec: Pick<Codec<T>, "encode">, value: T): AddedField | undefined {
  const writer = new MsgpackWriter();
  codec.encode(writer, value);
  return writer.addedField;
}

export function featureOf(field: AddedField): Feature {
  return { ...features.addedFields, text: `The ${additionText(field)}`, level: requiredLevel(field) };
}

/**
 * Throws `RpcError` for a write with an addition that one of the receivers would drop, and then acknowledge. The
 * message names no server, because the caller's permissions are not yet checked.
 */
export function refuseDroppedWrite<Q>(
  receivers: Receivers,
  { method, request }: { readonly method: RpcMethod<Q, unknown>; readonly request: Q },
): void {
  if (method.kind !== "write" || method.grpc !== undefined || method.isDeletion === true) return;
  // Finding an addition costs an encoding, so only a mixed cluster pays for it.
  const gate = new VersionGate(receivers.pool, receivers.datacenter);
  if (gate.serversBelow(ownFeatureLevel).length === 0) return;
  const addition = findAddition(method.request, request);
  if (addition !== undefined) gate.require(featureOf(addition), `a server of ${receivers.datacenter}`);
}

/** Applies `refuseDroppedWrite` to each call. */
export function withWriteGate(rpc: Rpc, receivers: Receivers): Rpc {
  return {
    call: async (method, request, signal) => {
      refuseDroppedWrite(receivers, { method, request });
      return rpc.call(method, request, signal);
    },
    retain: (method, request, signal) => retainOrCall(rpc, { method, request }, signal),
  };
}
