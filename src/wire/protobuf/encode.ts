/** Writes protobuf fields. Source: protobuf.dev, "Encoding". */
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

/** Appends fields to a message, omitting proto3's default values. */
export class ProtoWriter {
  readonly #writer = new BinaryWriter();
  /** Output of earlier calls of `bytes`: `finish` empties the library's writer. */
  #finished: Uint8Array | undefined;

  /** Returns everything written so far. Must not be called inside `message`. */
  bytes(): Uint8Array {
    const rest = this.#writer.finish();
    this.#finished =
      this.#finished === undefined ? rest : new BinaryWriter().raw(this.#finished).raw(rest).finish();
    return this.#finished;
  }

  /** A non-zero integer; negative ones take ten bytes. */
  int(fieldNumber: number, value: number | bigint): void {
    if (value !== 0 && value !== 0n) this.varintAlways(fieldNumber, value);
  }

  /** Writes 0 too, as a member of a `oneof` needs. */
  varintAlways(fieldNumber: number, value: number | bigint): void {
    this.#writer.tag(fieldNumber, WireType.Varint).uint64(BigInt.asUintN(64, BigInt(value)));
  }

  bool(fieldNumber: number, value: boolean): void {
    if (value) this.#writer.tag(fieldNumber, WireType.Varint).bool(true);
  }

  double(fieldNumber: number, value: number): void {
    this.#writer.tag(fieldNumber, WireType.Bit64).double(value);
  }

  text(fieldNumber: number, value: string): void {
    if (value !== "") this.textAlways(fieldNumber, value);
  }

  /** Writes "" too, as an item of a list or a member of a `oneof` needs. */
  textAlways(fieldNumber: number, value: string): void {
    this.#writer.tag(fieldNumber, WireType.LengthDelimited).string(value);
  }

  /** Writes bytes or an encoded message, even if empty, as a repeated field needs. */
  chunk(fieldNumber: number, value: Uint8Array): void {
    this.#writer.tag(fieldNumber, WireType.LengthDelimited).bytes(value);
  }

  /** Writes a nested message in place: `fill` appends its fields to this writer. */
  message(fieldNumber: number, fill: () => void): void {
    this.#writer.tag(fieldNumber, WireType.LengthDelimited).fork();
    fill();
    this.#writer.join();
  }
}
