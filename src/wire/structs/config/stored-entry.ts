/** A config entry as log command 22 and snapshots carry it: a byte value with the kind, then a request. */
import { foldNamespace } from "../../../domain/namespaces.ts";
import { type QualifiedName, localName, namespacePart } from "../../../domain/qualified-name.ts";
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
import type { ChangeStamp } from "../../kv/structs.ts";
import { isNamespacedKind, qualifiedEntry, qualifyEntryName } from "./references.ts";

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
  Namespace: str,
  Config: map(rawValueCodec),
  Protocol: str,
  Destination: rawValueCodec,
  Services: list(struct("LinkedService", { Name: str, Namespace: str })),
  Status: rawValueCodec,
  ...raftIndex,
});
export type EntryFields = Encoded<Infer<typeof CommonFields>>;

/** This kind's fields are wrapped in one more byte value. */
const wrappedKind = "proxy-defaults";

/** Begins the keys outside the default namespace. It sorts after the first letter of every kind. */
const namespaceMark = "~";

/** Returns the case-insensitive key of the entry with a qualified name. The default namespace sorts first. */
export function configKey(kind: string, name: QualifiedName): string {
  if (!name.includes("/") || !isNamespacedKind(kind)) return lowerName(`${kind}/${name}`);
  const namespace = namespacePart(name);
  return lowerName(`${namespace && `${namespaceMark}${namespace}/`}${kind}/${localName(name)}`);
}

/** Reports whether a key is outside the default namespace. All later keys are too. */
export function isNamespacedKey(key: string): boolean {
  return key.startsWith(namespaceMark);
}

/** Keeps the encoding, so that kinds and fields of newer servers survive. Construction throws `DecodeError`. */
export class StoredConfigEntry {
  readonly bytes: Uint8Array;
  readonly kind: string;
  /** Qualified; "" for the kind `mesh`. */
  readonly name: string;
  /** "" for the default namespace. */
  readonly namespace: string;
  readonly fields: EntryFields;
  readonly #envelope: Encoded<Infer<typeof Envelope>>;
  #entry: ConfigEntry | undefined;
  #qualified: ConfigEntry | undefined;

  constructor(encoding: Uint8Array) {
    const reader = new MsgpackReader(contentOf(encoding));
    this.bytes = encoding;
    this.kind = reader.text();
    this.#envelope = new Encoded(Envelope, reader.unread());
    const entry = this.#envelope.raw("Entry");
    const fields = new Encoded(CommonFields, this.kind === wrappedKind ? contentOf(entry) : entry);
    this.fields = fields;
    this.namespace = foldNamespace(fields.get("Namespace"));
    this.name = qualifyEntryName(this.kind, { Name: fields.get("Name"), Namespace: this.namespace });
  }

  get key(): string {
    return configKey(this.kind, this.name);
  }

  /** The key within the entry's namespace. */
  get localKey(): string {
    return this.namespace === "" || this.namespace === "*" ? this.key : localName(this.key);
  }

  /** The operation of a log command; "" in a stored entry. */
  get op(): string {
    return this.#envelope.get("Op");
  }

  /** Time and author of a log command. */
  get stamp(): ChangeStamp | null | undefined {
    return this.#envelope.get("Stamp");
  }

  /** Decodes the entry once; `undefined` for an unknown kind. Throws `DecodeError`. */
  get entry(): ConfigEntry | undefined {
    if (!isConfigKind(this.kind)) return undefined;
    return (this.#entry ??= decodeMsgpack(entryCodec(this.kind), this.#envelope.raw("Entry")));
  }

  /** Like `entry`, in the qualified form that the mesh reads. */
  get qualified(): ConfigEntry | undefined {
    return (this.#qualified ??= this.entry && qualifiedEntry(this.entry));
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
