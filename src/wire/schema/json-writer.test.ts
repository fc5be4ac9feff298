import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { list, map } from "./collections.ts";
import { indentSliced } from "./indent-sliced.ts";
import { quoteJson } from "./json-text.ts";
import { jsonLiteral, jsonText, writePretty } from "./json-writer.ts";
import { str } from "./scalars.ts";

const unit = fc.constantFrom(
  "a",
  "a",
  "\u007f",
  '"',
  "\\",
  "<",
  "\n",
  "é",
  "\ufeff",
  "\u2028",
  "\u{1d11e}",
  "\ud800",
);
const text = fc
  .tuple(fc.string({ unit, maxLength: 4 }), fc.constantFrom(1, 16, 17, 3_000))
  .map(([part, times]) => part.repeat(times));

test("strings, raw text and literals are written as `quoteJson` renders them", async () => {
  await fc.assert(
    fc.property(fc.array(text), (texts) => {
      const quoted = texts.map(quoteJson);
      const wanted = `[${quoted.join()}]`;
      expect(list(str).json(texts)).toBe(wanted);
      expect(jsonText((writer, all) => writer.array(all, (_, one) => writer.raw(one)), quoted)).toBe(wanted);
      expect(
        jsonText((writer, all) => writer.array(all, (_, one) => writer.literal(jsonLiteral(one))), quoted),
      ).toBe(wanted);
    }),
  );
});

test.each(["a", "€", "\u{1d11e}"])("a text of %s may outgrow the buffer", (character) => {
  const long = character.repeat(1_500_000);
  expect(list(str).json(["", long, ""]) === JSON.stringify(["", long, ""])).toBe(true);
});

test("a rendering leaves nothing in an enclosing or a later one, even if it fails", () => {
  const failing = (): string =>
    jsonText((writer) => {
      writer.string("secret");
      throw new Error("failed");
    }, undefined);
  expect(failing).toThrow("failed");
  expect(
    jsonText(
      (writer, all) => writer.array(all, (_, one) => writer.raw(map(str).json({ b: one, a: "" }))),
      ["x", "y"],
    ),
  ).toBe('[{"a":"","b":"x"},{"a":"","b":"y"}]');
});

test("pretty text is indented as by `JSON.stringify`, at once and in parts", async () => {
  const punctuated = fc.string({ unit: fc.oneof(unit, fc.constantFrom("[", "]", "{", "}", ",", ":")) });
  const values = fc.array(fc.oneof(fc.jsonValue(), text, fc.dictionary(punctuated, punctuated)));
  await fc.assert(
    fc.property(values, fc.integer({ min: 1, max: 20 }), (value, partBytes) => {
      const [compact, indented] = [Buffer.from(JSON.stringify(value)), JSON.stringify(value, null, 4)];
      expect(jsonText(writePretty, compact)).toBe(`${indented}\n`);
      expect(Buffer.concat(completeWork(indentSliced(compact, 0, partBytes))).toString()).toBe(indented);
    }),
  );
});

test("a long text is indented in parts, and never cut inside a string", () => {
  const value = Array.from({ length: 50 }, () => ({ "a,": ["b,", ',"c', "},{"], "d,": "," }));
  const parts = completeWork(indentSliced(Buffer.from(JSON.stringify(value)), 0, 1));
  expect(parts.length).toBeGreaterThan(value.length);
  expect(Buffer.concat(parts).toString()).toBe(JSON.stringify(value, null, 4));
});
