import { expect, test } from "bun:test";
import { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { encodeMsgpack, type Codec } from "./codec.ts";
import { list } from "./collections.ts";
import { bool, byteStr, bytes, counter, durationNs, int, str, uint } from "./scalars.ts";
import { interpretedCallsMax } from "./struct-interpreter.ts";
import { field, struct } from "./struct.ts";

const declareRow = () =>
  struct("Row", {
    Z: int,
    Added: field(int, { omitEmptyWire: true, since: "proconsul" }),
    Renamed: field(str, { wire: "ANameOfMoreThanSixteenBytes" }),
    Inner: struct("Inner", { A: int }),
    List: list(int),
    Hidden: field(int, { wire: null }),
  });

/** Repeats `use` on a new struct until that is compiled, and expects the first result every time. */
function expectStable(use: (Row: ReturnType<typeof declareRow>) => unknown): void {
  const Row = declareRow();
  const interpreted = use(Row);
  for (let call = 0; call <= interpretedCallsMax; call += 1) expect(use(Row)).toEqual(interpreted);
}

test.each([false, true])("compiling changes neither bytes nor values (sparse: %p)", (isSparse) => {
  for (let bits = 0; bits < 64; bits += 1) {
    expectStable((Row) => {
      const given = { Z: 1, Added: 2, Renamed: "r", Inner: { A: 3 }, List: [], Hidden: 4 };
      const chosen = Object.entries(given).filter((_, at) => (bits >> at) % 2 === 1);
      const writer = new MsgpackWriter();
      writer.isSparse = isSparse;
      Row.encode(writer, bits === 0 ? Row.zero : Row.make(Object.fromEntries(chosen)));
      const { addedField } = writer;
      const encoded = writer.take();
      const row = Row.decode(new MsgpackReader(encoded));
      return [addedField, encoded, row, row === Row.zero, row.Inner === Row.zero.Inner];
    });
  }
});

test("compiled code reads and writes each scalar as its codec does", () => {
  const numbers = [1, 2 ** 53 - 1, 2 ** 60, 2 ** 70, 1.5];
  const scalars = [
    [str, ["a", "ä€"]],
    [byteStr, ["a", "\xff"]],
    [bool, [true]],
    [bytes, [Uint8Array.of(1, 255)]],
    [counter, [1, 2 ** 53 - 1]],
    [int, [...numbers, -1, -(2 ** 70)]],
    [uint, numbers],
    [durationNs, numbers],
  ] as [Codec<unknown>, unknown[]][];
  for (const [codec, values] of scalars) {
    for (const Value of values) {
      const Row = struct("Row", { Value: codec });
      const roundTrip = () => {
        const encoded = encodeMsgpack(Row, Row.make({ Value }));
        return [encoded, Row.decode(new MsgpackReader(encoded))];
      };
      const interpreted = roundTrip();
      for (let call = 0; call <= interpretedCallsMax; call += 1) roundTrip();
      expect(roundTrip()).toEqual(interpreted);
    }
  }
});

test("compiling changes nothing for wide integers, or for unordered, repeated and unknown fields", () => {
  expectStable((Row) => {
    const writer = new MsgpackWriter();
    writer.mapHeader(4);
    for (const [at, name] of ["Z", "Added", "Other", "Added", "Z"].entries()) {
      writer.text(name);
      writer.bigint(2n ** 60n + BigInt(at + 1));
    }
    const reader = new MsgpackReader(writer.take());
    return [encodeMsgpack(Row, Row.decode(reader)), reader.unknownFields, reader.text()];
  });
});
