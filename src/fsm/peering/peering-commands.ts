/**
 * Cluster peering log commands (35 to 40).
 *
 * These are the only commands with Protocol Buffers bodies.
 */
import {
  deletePeering,
  deleteTrustBundle,
  terminatePeering,
  writePeering,
  writePeeringSecrets,
  writeTrustBundle,
} from "../../state/peering/peerings.ts";
import * as peering from "../../wire/peering/structs.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import type { AnyCommand, Command } from "../command.ts";
import { Refusal } from "../../state/store/refusal.ts";

/** Codec for a protobuf message that fills the rest of a command. */
function messageBody<T extends object>(struct: StructCodec<T>): Codec<T> {
  const message = structMessage(struct);
  return {
    ...struct,
    encode: (writer, value) => writer.raw(message.encode(value)),
    decode: (reader) => message.decode(reader.rest()),
  };
}

/** Writes a peering with its secrets. */
export const peeringWrite: Command<peering.PeeringWriteRequest, Refusal | undefined> = {
  type: 35,
  codec: messageBody(peering.PeeringWriteRequest),
  apply: writePeering,
};
/** Removes a peering that is marked for deletion. */
export const peeringDelete: Command<peering.PeeringNameRequest, Refusal | undefined> = {
  type: 36,
  codec: messageBody(peering.PeeringNameRequest),
  apply: (store, index, { Name }) => deletePeering(store, index, Name),
};
/** Marks a peering as terminated after the peer deleted it. */
export const peeringTerminate: Command<peering.PeeringTerminateRequest, void> = {
  type: 37,
  codec: messageBody(peering.PeeringTerminateRequest),
  apply: (store, index, { ID }) => terminatePeering(store, index, ID),
};
export const trustBundleWrite: Command<peering.TrustBundleWriteRequest, Refusal | undefined> = {
  type: 38,
  codec: messageBody(peering.TrustBundleWriteRequest),
  apply: (store, index, { PeeringTrustBundle }) => writeTrustBundle(store, index, PeeringTrustBundle),
};
export const trustBundleDelete: Command<peering.PeeringNameRequest, void> = {
  type: 39,
  codec: messageBody(peering.PeeringNameRequest),
  apply: (store, index, { Name }) => deleteTrustBundle(store, index, Name),
};
export const peeringSecretsWrite: Command<peering.SecretsWriteRequest, Refusal | undefined> = {
  type: 40,
  codec: messageBody(peering.SecretsWriteRequest),
  apply: (store, _index, request) => writePeeringSecrets(store, request),
};

export const peeringCommands: readonly AnyCommand[] = [
  peeringWrite,
  peeringDelete,
  peeringTerminate,
  trustBundleWrite,
  trustBundleDelete,
  peeringSecretsWrite,
];
