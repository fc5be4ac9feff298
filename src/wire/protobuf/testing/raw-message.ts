/** Reads a message by field number, independently of its declaration. Absent fields read as zero, as in proto3. */
import { DecodeError } from "../../../lib/errors.ts";
import { decodeProto, protoText, type ProtoField } from "../decode.ts";

export class ProtoMessage {
  readonly #fields: readonly ProtoField[];

  /** Throws `DecodeError`. */
  constructor(bytes: Uint8Array) {
    this.#fields = decodeProto(bytes);
  }

  /** Like all accessors, throws `DecodeError` if the field has another wire type. */
  text(fieldNumber: number): string {
    const field = this.#last(fieldNumber);
    return field === undefined ? "" : protoText(field);
  }

  bytes(fieldNumber: number): Uint8Array {
    const field = this.#last(fieldNumber);
    return field === undefined ? new Uint8Array(0) : bytesOf(field);
  }

  int(fieldNumber: number): number {
    const field = this.#last(fieldNumber);
    if (field === undefined) return 0;
    if (field.kind !== "int") throw new DecodeError(`protobuf: field ${fieldNumber} is not a number`);
    return field.value;
  }

  bool(fieldNumber: number): boolean {
    return this.int(fieldNumber) !== 0;
  }

  /** Returns a nested message, or `undefined` if absent. */
  message(fieldNumber: number): ProtoMessage | undefined {
    return this.#last(fieldNumber) === undefined ? undefined : new ProtoMessage(this.bytes(fieldNumber));
  }

  messages(fieldNumber: number): readonly ProtoMessage[] {
    return this.#all(fieldNumber).map((field) => new ProtoMessage(bytesOf(field)));
  }

  texts(fieldNumber: number): readonly string[] {
    return this.#all(fieldNumber).map(protoText);
  }

  /** A `map<string, string>`. */
  textMap(fieldNumber: number): Readonly<Record<string, string>> {
    const entries = this.messages(fieldNumber).map((entry) => [entry.text(1), entry.text(2)] as const);
    return Object.fromEntries(entries);
  }

  #all(fieldNumber: number): readonly ProtoField[] {
    return this.#fields.filter((field) => field.fieldNumber === fieldNumber);
  }

  /** The last occurrence of a field wins. */
  #last(fieldNumber: number): ProtoField | undefined {
    return this.#fields.findLast((field) => field.fieldNumber === fieldNumber);
  }
}

function bytesOf(field: ProtoField): Uint8Array {
  if (field.kind !== "bytes") throw new DecodeError(`protobuf: field ${field.fieldNumber} is not bytes`);
  return field.value;
}
