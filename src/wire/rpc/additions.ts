/** Keeps writes away from servers that would silently drop their fields and values from after Consul 1.16. */
import * as codes from "../../domain/errors/codes.ts";
import type { MemberPool } from "../../ports/members.ts";
import { featureLevels, findNonProconsulServer } from "../gossip/agent-tags.ts";
import { MsgpackWriter, type AddedField } from "../msgpack/writer.ts";
import type { Codec } from "../schema/codec.ts";
import { RpcError, type Rpc, type RpcMethod } from "./method.ts";
import { retainOrCall } from "./retained.ts";

/** Names an addition in a message, without an article: `field Ports`. */
export function additionText({ noun = "field", name }: AddedField): string {
  return `${noun} ${name}`;
}

/** Returns the lowest feature level at which a server keeps the addition. */
export function requiredLevel({ level = featureLevels.addedFields }: AddedField): number {
  return level;
}

/** Returns a field or value in `value` that Consul 1.16 lacks: the first of the highest feature level. */
export function findAddition<T>(codec: Pick<Codec<T>, "encode">, value: T): AddedField | undefined {
  const writer = new MsgpackWriter();
  codec.encode(writer, value);
  return writer.addedField;
}

/** The servers that may receive a request. */
export interface Receivers {
  readonly pool: Pick<MemberPool, "members">;
  readonly datacenter: string;
}

/**
 * Throws `RpcError` for a write with an addition that one of the receivers would drop, and then acknowledge. The
 * message names no server, because the caller's permissions are not yet checked.
 */
export function refuseDroppedWrite<Q>(
  { pool, datacenter }: Receivers,
  { method, request }: { readonly method: RpcMethod<Q, unknown>; readonly request: Q },
): void {
  const isRead = typeof request === "object" && request !== null && "AllowStale" in request;
  if (isRead || method.grpc !== undefined || method.name.endsWith("Delete")) return;
  const addition = findAddition(method.request, request);
  if (addition === undefined) return;
  if (findNonProconsulServer(pool.members(), datacenter, requiredLevel(addition)) === undefined) return;
  throw new RpcError(
    `The ${additionText(addition)} ${codes.olderServer.text}: a server of ${datacenter} does not. Replace that server, or force-leave it if it is gone`,
  );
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
