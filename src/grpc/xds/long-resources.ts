/** Encodes listeners and route configurations with long lists in slices. */
import { asSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { partsPerYield } from "../../mesh/build-pace.ts";
import type { Message } from "../../mesh/envoy/proto.ts";
import { resourceTypes, type ProtoJson } from "../../mesh/envoy/resources.ts";
import { ProtoWriter } from "../../wire/protobuf/encode.ts";
import type { EncodeMessage } from "./resources.ts";

interface RepeatedField {
  readonly member: string;
  readonly itemType: string;
  readonly fieldNumber: number;
}

const virtualHostType = "envoy.config.route.v3.VirtualHost";

/** The list of each message type that grows with the services. Source: Envoy's `listener.proto` and `route.proto`. */
const repeatedFields: Readonly<Record<string, RepeatedField>> = {
  [resourceTypes.listener]: {
    member: "filterChains",
    itemType: "envoy.config.listener.v3.FilterChain",
    fieldNumber: 3,
  },
  [resourceTypes.route]: {
    member: "virtualHosts",
    itemType: virtualHostType,
    fieldNumber: 2,
  },
  [virtualHostType]: {
    member: "routes",
    itemType: "envoy.config.route.v3.Route",
    fieldNumber: 3,
  },
};

/** Returns the bytes of a message, or work that encodes them. Either throws `DecodeError`. */
export function encodeResource(
  encode: EncodeMessage,
  type: string,
  value: ProtoJson,
): MaybeSliced<Uint8Array> {
  const repeated = repeatedFields[type];
  if (repeated === undefined || countItems(type, value) < partsPerYield) {
    return encode(type, JSON.stringify(value));
  }
  return encodeByItem(encode, { type, repeated }, value as Message);
}

function itemsOf({ member }: RepeatedField, value: ProtoJson): readonly ProtoJson[] {
  const items = (value as Message | null)?.[member];
  return Array.isArray(items) ? (items as readonly ProtoJson[]) : [];
}

/** Includes the items of nested lists. */
function countItems(type: string, value: ProtoJson): number {
  const repeated = repeatedFields[type];
  if (repeated === undefined) return 0;
  return itemsOf(repeated, value).reduce<number>(
    (sum, item) => sum + 1 + countItems(repeated.itemType, item),
    0,
  );
}

/** Protobuf concatenates the repeated fields of concatenated messages. */
function* encodeByItem(
  encode: EncodeMessage,
  { type, repeated }: { readonly type: string; readonly repeated: RepeatedField },
  message: Message,
): SlicedWork<Uint8Array> {
  const rest = encode(type, JSON.stringify({ ...message, [repeated.member]: undefined }));
  const items = new ProtoWriter();
  for (const item of itemsOf(repeated, message)) {
    const bytes = yield* asSliced(encodeResource(encode, repeated.itemType, item));
    items.chunk(repeated.fieldNumber, bytes);
    yield;
  }
  return Buffer.concat([rest, items.bytes()]);
}
