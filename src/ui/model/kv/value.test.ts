import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { bytesOfText } from "./text-bytes.ts";
import { formOf, syntaxOf, type TextForm } from "./value.ts";

const encoder = new TextEncoder();

function textOf(value: Uint8Array | string): TextForm {
  const form = formOf(typeof value === "string" ? encoder.encode(value) : value);
  if (form.kind !== "text") throw new Error("it is no text");
  return form;
}

function edited(value: string, edit: (text: string) => string): string {
  const form = textOf(value);
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytesOfText(edit(form.text), form));
}

test("a value shown as text round-trips to the same bytes", async () => {
  const pieces = fc.constantFrom("\r\n", "\n", "\r", "a", "\ufeff", "🐢", "é", "\t", "\u2028");
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 30 }), (parts) => {
      const value = encoder.encode(parts.join(""));
      const form = textOf(value);
      expect(bytesOfText(form.text, form)).toEqual(value);
    }),
  );
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (value) => {
      const form = formOf(value);
      if (form.kind === "text") expect(bytesOfText(form.text, form)).toEqual(value);
    }),
  );
});

describe("an edit changes nothing else", () => {
  test("CRLF and a byte-order mark are preserved", () => {
    expect(edited("\ufeffone\r\ntwo\r\n", (text) => text.replace("two", "2\nthree"))).toBe(
      "\ufeffone\r\n2\r\nthree\r\n",
    );
  });

  test("mixed line endings are preserved, and new lines get the most common one", () => {
    expect(edited("a\r\nb\nc\r\nd\re", (text) => `new\n${text.replace("b", "B").replace("\nd", "")}`)).toBe(
      "new\r\na\r\nB\nc\r\ne",
    );
  });

  test("a final line break is neither added nor lost", () => {
    expect(edited("a", (text) => `${text}b`)).toBe("ab");
    expect(edited("a\n", (text) => text.replace("a", "b"))).toBe("b\n");
  });

  test("UTF-16 stays UTF-16", () => {
    const value = Uint8Array.of(0xff, 0xfe, 0x61, 0, 0x0d, 0, 0x0a, 0);
    const form = textOf(value);
    expect(form).toMatchObject({ text: "a\n", encoding: "utf-16le", hasMark: true, breaks: "\r\n" });
    expect([...bytesOfText("é\n", form)]).toEqual([0xff, 0xfe, 0xe9, 0, 0x0d, 0, 0x0a, 0]);
  });
});

test.each([
  ["a byte that no UTF-8 has", [0x61, 0xff]],
  ["a zero", [0x61, 0]],
  ["half a character of UTF-16", [0xff, 0xfe, 0x61]],
])("%s makes a value binary", (_, bytes) => {
  expect(formOf(Uint8Array.from(bytes))).toEqual({ kind: "bytes" });
});

test.each([
  ["a.json", "no json", "json"],
  ["a.yml", "a", "yaml"],
  ["a.conf", "{", "text"],
  ["a.ini", "[main]", "text"],
  ["db.settings", '{ "port": 1', "json"],
  ["a", ' {"b": 1}', "json"],
  ["a", "b: 1\nc:\n  - 2\n", "yaml"],
  ["a", "# kept\n- a\n- b\n", "yaml"],
  ["a", "host: 8080", "text"],
  ["a", "-----BEGIN CERTIFICATE-----\nMIIB\n", "text"],
  ["a", "", "text"],
] as const)("%s with %j is %s", (key, text, syntax) => {
  expect(syntaxOf(text, key)).toBe(syntax);
});
