/** A config entry as log command 22 and snapshots carry it: a byte value with the kind, then a request. */
import { DecodeError } from "../../../lib/errors.ts";
import { lowerName } from "../../../domain/lower-name.ts";
import { MsgpackReader } from "../../msgpack/reader.ts";
import { decodeMsgpack, encodeMsgpack, type Codec, type Infer } from "../../schema/codec.ts";
import { list, map } from "../../schema/collections.ts";
import { Encoded, rawValueCodec } from "../../schema/encoded.ts";
import { bytes, str } from "../../schema/scalars.ts";
import { struct } from "../../schema/struct.ts";
import { raftIndex } from "../common.ts";
import { entryCodec, isConfigKind, type ConfigEntry } from "./entry.ts";
import { stampMember } from "../activity/records.ts";
import type { ChangeStamp } from "../kv.ts";

const Envelope = struct("ConfigEntryRequest", {
  Datacenter: str,
  Entry: rawValueCodec,
  Op: str,
  Token: str,
  ...stampMember,
});

/** The fields that the state machine reads or sets, whatever the kind. */
const CommonFields = struct("ConfigEntry", {
  Name: str,
  Config: map(rawValueCodec),
  Protocol: str,
  Destination: rawValueCodec,
  Services: list(struct("LinkedService", { Name: str })),
  Status: rawValueCodec,
  ...raftIndex,
});
export type EntryFields = Encoded<Infer<typeof CommonFields>>;

/** This kind's fields are wrapped in one more byte value. */
const wrappedKind = "proxy-defaults";

/** Returns a config entry's case-insensitive key. */
export function configKey(kind: string, name: string): string {
  return lowerName(`${kind}/${name}`);
}

/** Keeps the encoding, so that kinds and fields of newer servers survive. Construction throws `DecodeError`. */
export class StoredConfigEntry {
  readonly bytes: Uint8Array;
  readonly kind: string;
  /** "" for the kind `mesh`. */
  readonly name: string;
  readonly #envelope: Encoded<Infer<typeof Envelope>>;
  #entry: ConfigEntry | undefined;

  constructor(encoding: Uint8Array) {
    const reader = new MsgpackReader(contentOf(encoding));
    this.bytes = encoding;
    this.kind = reader.text();
    this.#envelope = new Encoded(Envelope, reader.unread());
    this.name = this.fields.get("Name");
  }

  get key(): string {
    return configKey(this.kind, this.name);
  }

  /** The operation of a log command; "" in a stored entry. */
  get op(): string {
    return this.#envelope.get("Op");
  }

  /** Time and author of a log command. */
  get stamp(): ChangeStamp | null | undefined {
    return this.#envelope.get("Stamp");
  }

  get fields(): EntryFields {
    const entry = this.#envelope.raw("Entry");
    return new Encoded(CommonFields, this.kind === wrappedKind ? contentOf(entry) : entry);
  }

  /** Decodes the entry once; `undefined` for an unknown kind. Throws `DecodeError`. */
  get entry(): ConfigEntry | undefined {
    if (!isConfigKind(this.kind)) return undefined;
    return (this.#entry ??= decodeMsgpack(entryCodec(this.kind), this.#envelope.raw("Entry")));
  }

  /** Returns the stored form of an entry of this kind: a request without an operation. */
  withFields({ bytes: fields }: EntryFields): StoredConfigEntry {
    const Entry = this.kind === wrappedKind ? encodeMsgpack(bytes, fields) : fields;
    const content = [encodeMsgpack(str, this.kind), encodeMsgpack(Envelope, Envelope.make({ Entry }))];
    return new StoredConfigEntry(encodeMsgpack(bytes, Buffer.concat(content)).slice());
  }
}

export const storedEntryCodec: Pick<Codec<StoredConfigEntry>, "encode" | "decode"> = {
  encode: (writer, row) => writer.raw(row.bytes),
  decode: (reader) => new StoredConfigEntry(new Uint8Array(reader.unread())),
};

function contentOf(value: Uint8Array): Uint8Array {
  const content = new MsgpackReader(value).bytes();
  if (content === null) throw new DecodeError("msgpack: nil where bytes were expected");
  return content;
}
