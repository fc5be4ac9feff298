import { expect, test } from "bun:test";
import { MsgpackReader } from "../msgpack/reader.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { decodeMsgpack, encodeMsgpack } from "./codec.ts";
import { list } from "./collections.ts";
import { byteStr, int, str } from "./scalars.ts";
import { field, struct } from "./struct.ts";

const omitted = { omitEmptyJson: true, omitEmptyWire: true } as const;
const Row = struct("Row", { A: field(int, omitted), B: field(int, omitted), C: int, D: field(int, omitted) });

test("a field's name is never read as source text", () => {
  const name = '"]; throw `${1}` \\ \n';
  const Odd = struct("Odd", { [name]: int, default: str, "1": int });
  const value = Odd.make({ [name]: 7, default: "x" });
  expect(decodeMsgpack(Odd, encodeMsgpack(Odd, value))).toEqual(value);
  expect(JSON.parse(Odd.json(value))).toEqual({ [name]: 7, default: "x", "1": 0 });
});

test("every choice of omitted fields gives valid JSON and MessagePack", () => {
  for (let bits = 0; bits < 8; bits += 1) {
    const row = { A: bits & 1, B: bits & 2, C: 0, D: bits & 4 };
    const shown = Object.entries(row).filter(([key, value]) => key === "C" || value !== 0);
    expect(Row.json(row)).toBe(JSON.stringify(Object.fromEntries(shown)));
    expect(decodeMsgpack(Row, encodeMsgpack(Row, row))).toEqual(row);
  }
  expect(struct("None", { A: field(int, omitted) }).json({ A: 0 })).toBe("{}");
});

test("fields may be out of order, repeated or unknown, and the struct ends at its count", () => {
  const writer = new MsgpackWriter();
  writer.mapHeader(5);
  for (const [at, name] of ["C", "A", "Other", "B", "A", "D"].entries()) {
    writer.text(name);
    writer.int(at + 1);
  }
  const reader = new MsgpackReader(writer.take());
  expect(Row.decode(reader)).toEqual({ A: 5, B: 4, C: 1, D: 0 });
  expect([...(reader.unknownFields ?? [])]).toEqual(["Other"]);
  expect(reader.text()).toBe("D");
});

test("short strings with one hash stay distinct, as text and as bytes", () => {
  const texts = ["Aa", "BB", "Aa", "é", "Ã©", ""];
  expect(decodeMsgpack(list(str), encodeMsgpack(list(str), texts))).toEqual(texts);
  expect<string>(decodeMsgpack(byteStr, encodeMsgpack(str, "é"))).toBe("Ã©");
  expect(decodeMsgpack(str, encodeMsgpack(str, "é"))).toBe("é");
});

test("every pattern of zero fields renders and survives a sparse writer", () => {
  const Wide = struct("Wide", {
    A: int,
    B: field(int, omitted),
    C: str,
    D: Row,
    E: field(int, omitted),
    F: list(int),
  });
  for (let bits = 0; bits < 64; bits += 1) {
    const D = bits & 8 ? Row.make({ C: 1 }) : Row.zero;
    const row = {
      A: bits & 1,
      B: bits & 2,
      C: bits & 4 ? "c" : "",
      D,
      E: bits & 16,
      F: bits & 32 ? [] : null,
    };
    expect(Wide.json(row)).toBe(
      JSON.stringify({ ...row, B: row.B || undefined, D: { C: D.C }, E: row.E || undefined }),
    );
    const writer = new MsgpackWriter();
    writer.isSparse = true;
    Wide.encode(writer, row);
    expect(decodeMsgpack(Wide, writer.take())).toEqual(row);
  }
});

test("a JSON error names the path of its own call", () => {
  const Outer = struct("Outer", { X: Row, Y: list(Row) });
  expect(() => Outer.fromJson({ x: { c: "" } }, "")).toThrow("struct field Row.X.C of type int");
  expect(() => Outer.fromJson({ X: {}, Y: [{ C: "" }] }, "")).toThrow("struct field Row.Y.C of type int");
  expect(() => Row.fromJson({ C: "" }, "")).toThrow("struct field Row.C of type int");
});
