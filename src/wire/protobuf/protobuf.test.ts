import { expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { decodeProto } from "./decode.ts";
import { ProtoWriter } from "./encode.ts";
import { protoDuration, protoInt64, protoString, protoStruct } from "./fields.ts";
import { protoList, protoMap, protoMessage, type ProtoFields } from "./message.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

test.each<{
  name: string;
  table: ProtoFields;
  value: Record<string, string | number | object | null>;
  expected: string;
}>([
  // The first two are the examples of protobuf.dev.
  { name: "a varint", table: { a: [1, protoInt64] }, value: { a: 150 }, expected: "089601" },
  { name: "text", table: { b: [2, protoString] }, value: { b: "testing" }, expected: "120774657374696e67" },
  {
    name: "a negative integer",
    table: { a: [1, protoInt64] },
    value: { a: -2 },
    expected: "08feffffffffffffffff01",
  },
  {
    name: "zero values",
    table: { a: [1, protoInt64], b: [2, protoString] },
    value: { a: 0, b: "" },
    expected: "",
  },
  {
    name: "a message",
    table: { c: [3, protoMessage({ a: [1, protoInt64] })] },
    value: { c: { a: 150 } },
    expected: "1a03089601",
  },
  {
    name: "a zero with presence",
    table: { a: [1, { ...protoInt64, hasPresence: true }] },
    value: { a: 0 },
    expected: "0800",
  },
  {
    name: "a list of text",
    table: { d: [4, protoList(protoString)] },
    value: { d: ["a", ""] },
    expected: "2201612200",
  },
  {
    name: "a map",
    table: { e: [5, protoMap(protoString)] },
    value: { e: { k: "v" } },
    expected: "2a060a016b120176",
  },
  {
    name: "a duration",
    table: { f: [6, protoDuration] },
    value: { f: 1.5e9 },
    expected: "320808011080cab5ee01",
  },
  {
    name: "null",
    table: { a: [1, protoInt64], e: [5, protoMap(protoString)] },
    value: { a: null, e: null },
    expected: "",
  },
])("$name", ({ table, value, expected }) => {
  expect(hex(protoMessage(table).encode(value))).toBe(expected);
});

test("encodes schemaless values as google.protobuf.Struct", () => {
  const message = protoMessage({ g: [1, protoStruct] });
  const value = { g: { s: "x", n: 1.5, b: false, z: null, l: [true], o: {} } };
  const bytes = message.encode(value);
  expect(message.decode(bytes)).toEqual(value);
  const [struct] = decodeProto(bytes);
  const entries = struct?.kind === "bytes" ? decodeProto(struct.value) : [];
  const shown = entries.map((entry) => {
    const [key, value] = entry.kind === "bytes" ? decodeProto(entry.value) : [];
    return [
      key?.kind === "bytes" ? new TextDecoder().decode(key.value) : "",
      value?.kind === "bytes" ? hex(value.value) : "",
    ];
  });
  expect(Object.fromEntries(shown)).toEqual({
    s: "1a0178",
    n: "11000000000000f83f",
    b: "2000",
    z: "0800",
    l: "32040a022001",
    o: "2a00",
  });
});

test("a writer keeps its fields after its bytes were read", () => {
  const writer = new ProtoWriter();
  writer.int(1, 1);
  expect(hex(writer.bytes())).toBe("0801");
  writer.int(2, 2);
  expect(hex(writer.bytes())).toBe("08011002");
});

test("decodes fields in order and rejects malformed input", () => {
  const writer = new ProtoWriter();
  writer.int(1, 2 ** 40);
  writer.double(2, 1);
  writer.chunk(3, Uint8Array.of(9));
  expect(decodeProto(writer.bytes())).toEqual([
    { fieldNumber: 1, kind: "int", value: 2 ** 40 },
    { fieldNumber: 2, kind: "double", value: 1 },
    { fieldNumber: 3, kind: "bytes", value: Uint8Array.of(9) },
  ]);
  for (const bytes of [
    [0x08],
    [0x1a, 5, 1],
    [0x0b],
    [0x09, 1],
    [8, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1],
    // Field number 0.
    [0x00, 1],
    // A length of 2^32, which is 0 in its lower 32 bits.
    [0x0a, 128, 128, 128, 128, 16],
    // A length larger than any input.
    [0x0a, 255, 255, 255, 255, 255, 255, 255, 255, 255, 1],
  ]) {
    expect(() => decodeProto(Uint8Array.from(bytes))).toThrow(DecodeError);
  }
});
