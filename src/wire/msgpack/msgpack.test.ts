import { expect, test } from "bun:test";
import { decode as oracleDecode, encode as oracleEncode } from "@msgpack/msgpack";
import * as fc from "fast-check";
import { DecodeError } from "../../lib/errors.ts";
import { decodeMsgpack, encodeMsgpack } from "../schema/codec.ts";
import { any } from "../schema/collections.ts";
import { bytes, float64, int, str, u64 } from "../schema/scalars.ts";
import { KVSRequest } from "../kv/structs.ts";
import { RegisterRequest } from "../structs/catalog.ts";
import { MsgpackReader } from "./reader.ts";
import { MsgpackWriter } from "./writer.ts";

const hex = (data: Uint8Array): string => Buffer.from(data).toString("hex");

test.each([
  { value: 0, expected: "00" },
  { value: 127, expected: "7f" },
  { value: 128, expected: "cc80" },
  { value: 255, expected: "ccff" },
  { value: 256, expected: "cd0100" },
  { value: 65536, expected: "ce00010000" },
  { value: 2 ** 32, expected: "cf0000000100000000" },
  { value: Number.MAX_SAFE_INTEGER, expected: "cf001fffffffffffff" },
  { value: -1, expected: "ff" },
  { value: -32, expected: "e0" },
  { value: -33, expected: "d0df" },
  { value: -129, expected: "d1ff7f" },
  { value: -32769, expected: "d2ffff7fff" },
  { value: -(2 ** 40), expected: "d3ffffff0000000000" },
])("the integer $value takes its smallest form", ({ value, expected }) => {
  expect(hex(encodeMsgpack(int, value))).toBe(expected);
  expect(decodeMsgpack(int, Buffer.from(expected, "hex"))).toBe(value);
});

test("strings of 32 bytes or more use the legacy raw format, never str8", () => {
  expect(hex(encodeMsgpack(str, "x".repeat(36)))).toStartWith("da0024");
});

test("bytes and strings share the raw format; only bytes accept bin", () => {
  expect(hex(encodeMsgpack(bytes, new Uint8Array([1, 2])))).toBe("a20102");
  expect(() => decodeMsgpack(str, Buffer.from("c4020102", "hex"))).toThrow(DecodeError);
  expect(hex(decodeMsgpack(bytes, Buffer.from("c4020102", "hex")) ?? new Uint8Array())).toBe("0102");
});

test("strings, floats and 64-bit integers round-trip, and an independent decoder agrees", async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: "grapheme" }),
      fc.double({ noNaN: true }),
      fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
      (text, real, big) => {
        expect(decodeMsgpack(str, encodeMsgpack(str, text))).toBe(text);
        expect(oracleDecode(encodeMsgpack(str, text))).toBe(text);
        expect(decodeMsgpack(float64, encodeMsgpack(float64, real))).toBe(real);
        expect(decodeMsgpack(u64, encodeMsgpack(u64, big))).toBe(big);
        expect(oracleDecode(encodeMsgpack(u64, big), { useBigInt64: true })).toEqual(
          big <= 0xffff_ffffn ? (Number(big) as never) : (big as never),
        );
      },
    ),
  );
});

test("schemaless values from an independent encoder decode correctly", async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const read = decodeMsgpack(any, oracleEncode(value));
      expect(JSON.parse(any.json(read))).toEqual(JSON.parse(JSON.stringify(value)) as never);
    }),
  );
});

test("arbitrary bytes yield a value or a DecodeError, when skipped or decoded", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (input) => {
      for (const read of [
        () => new MsgpackReader(input).skip(),
        () => decodeMsgpack(any, input),
        () => decodeMsgpack(KVSRequest, input),
        () => decodeMsgpack(RegisterRequest, input),
      ]) {
        try {
          read();
        } catch (error) {
          expect(error).toBeInstanceOf(DecodeError);
        }
      }
    }),
    { numRuns: 500 },
  );
});

test("a truncated or corrupted request yields a value or a DecodeError", () => {
  const full = encodeMsgpack(
    RegisterRequest,
    RegisterRequest.make({
      Node: "a",
      Address: "10.0.0.1",
      NodeMeta: { rack: "r1" },
      TaggedAddresses: { lan: "x" },
    }),
  );
  for (let at = 0; at < full.length; at += 1) {
    expect(() => decodeMsgpack(RegisterRequest, full.subarray(0, at))).toThrow(DecodeError);
    for (const flip of [0x01, 0x40, 0x80, 0xff]) {
      const damaged = full.slice();
      damaged[at] = (damaged[at] ?? 0) ^ flip;
      try {
        decodeMsgpack(RegisterRequest, damaged);
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    }
  }
});

test("a collection that claims more elements than the input holds fails immediately", () => {
  expect(() => decodeMsgpack(any, Buffer.from("ddffffffff", "hex"))).toThrow(/more elements/);
  expect(() => decodeMsgpack(any, Buffer.from("91".repeat(100), "hex"))).toThrow(/more elements/);
});

test("writers that share buffers never overwrite each other's output", async () => {
  const size = fc.oneof(fc.nat(40), fc.nat(5_000), fc.constantFrom(65_536, 70_000));
  const step = fc.record({ writer: fc.nat(5), size: fc.option(size), fill: fc.nat(255) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), (steps) => {
      const writers = [0, 0, 0, 0, 3_000, 70_000].map((capacity) => ({
        writer: new MsgpackWriter(capacity),
        written: [] as Uint8Array[],
      }));
      const taken: (readonly [Uint8Array, Uint8Array])[] = [];
      for (const one of steps) {
        const { writer, written } = writers[one.writer]!;
        if (one.size === null) taken.push([writer.take(), Buffer.concat(written.splice(0))]);
        else {
          written.push(new Uint8Array(one.size).fill(one.fill));
          writer.raw(written.at(-1)!);
        }
      }
      for (const [got, expected] of taken) expect(Buffer.compare(got, expected)).toBe(0);
    }),
  );
});

test.each([
  2n ** 32n,
  2n ** 53n - 1n,
  2n ** 53n,
  2n ** 53n + 1n,
  2n ** 63n - 1n,
  -(2n ** 32n),
  -(2n ** 53n) - 1n,
])("reads %p as the nearest double, and keeps the exact value beyond 53 bits", (value) => {
  const bytes = new Uint8Array(10).fill(value < 0n ? 0xd3 : 0xcf).fill(7, 9);
  new DataView(bytes.buffer).setBigInt64(1, value);
  const reader = new MsgpackReader(bytes);
  const nearest = reader.wideInt(true);
  const exact = Number.isSafeInteger(nearest) ? BigInt(nearest) : reader.lastWideInt;
  expect([nearest, exact, reader.int()]).toEqual([Number(value), value, 7]);
});

test.each(["", "Nam", "Name", "Nane", "Names", "Näm"])(
  "matchesText consumes %p, and equals a comparison",
  (text) => {
    const reader = new MsgpackReader(encodeMsgpack(str, text));
    expect([reader.matchesText("Name"), reader.atEnd]).toEqual([text === "Name", true]);
  },
);
