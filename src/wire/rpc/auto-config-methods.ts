/** Auto-config RPC. Source: Consul's AutoConfig service. */
import type { ProtoMessageType } from "../protobuf/message.ts";
import type { Codec } from "../schema/codec.ts";
import { AutoConfigRequest, AutoConfigResponse } from "../structs/auto-config.ts";
import { write } from "./method.ts";

export const autoConfigInitial = write("AutoConfig.InitialConfiguration", {
  writes: { none: "It signs a new certificate." },
  trustsLease: true,
  request: inBytes(AutoConfigRequest),
  reply: inBytes(AutoConfigResponse),
  access: { open: "A JWT authenticates the caller." },
  tenancy: "cluster",
  rateClass: "read",
});

/** Wraps a protobuf message in a MessagePack byte string. Never user-visible. */
function inBytes<T>(message: ProtoMessageType<T, NoInfer<T>>): Codec<T> {
  return {
    zero: message.make({}),
    isEmpty: (value) => message.encode(value).length === 0,
    encode: (writer, value) => writer.bytes(message.encode(value)),
    decode: (reader) => message.decode(reader.bytes() ?? new Uint8Array(0)),
    json: (value) => JSON.stringify(message.json.render(value)),
    fromJson: (value, path) => message.json.parse(value, path) ?? message.make({}),
  };
}
