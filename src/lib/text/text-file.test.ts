import { expect, test } from "bun:test";
import { decodeNamedFile, decodeText, decodeTextFile } from "./text-file.ts";

const text = '{"owner": "André 東京 😀"}\r\n';

function utf16(value: string, order: "little" | "big"): Uint8Array {
  const bytes = Uint8Array.from(Buffer.from(value, "utf16le"));
  return order === "little" ? bytes : Uint8Array.from(Buffer.from(bytes).swap16());
}

test.each([
  { saved: "as UTF-8", bytes: Buffer.from(text) },
  { saved: "as UTF-8 with a byte-order mark", bytes: Buffer.from(`\ufeff${text}`) },
  { saved: "as UTF-16 LE with a mark", bytes: utf16(`\ufeff${text}`, "little") },
  { saved: "as UTF-16 BE with a mark", bytes: utf16(`\ufeff${text}`, "big") },
])("a file saved $saved decodes to the same text", ({ bytes }) => {
  expect(decodeTextFile(bytes)).toBe(text);
});

test.each([
  {
    what: "Latin-1",
    bytes: Buffer.from('a = 1\n  b = "Andr\u00e9"\n', "latin1"),
    place: "2:12: illegal UTF-8",
  },
  {
    what: "Latin-1 behind a mark",
    bytes: Buffer.from("\u00ef\u00bb\u00bfa\u00e9", "latin1"),
    place: "1:2: illegal UTF-8",
  },
  {
    what: "Latin-1 behind wide characters",
    bytes: Buffer.concat([Buffer.from("😀東京"), Buffer.of(0xfc, 0x72)]),
    place: "1:4: illegal UTF-8",
  },
  { what: "a cut last character", bytes: Buffer.of(0x61, 0xc3), place: "1:2: illegal UTF-8" },
  {
    what: "half a surrogate pair",
    bytes: utf16("\ufeffa\nb\ud83d!", "little"),
    place: "2:2: illegal UTF-16",
  },
  {
    what: "an odd last byte",
    bytes: Buffer.concat([utf16("\ufeffab", "big"), Buffer.of(0)]),
    place: "1:3: illegal UTF-16",
  },
])("$what is rejected with its position", ({ bytes, place: location }) => {
  expect(() => decodeTextFile(bytes)).toThrow(`At ${location} encoding`);
});

test.each([
  { what: "UTF-16 LE without a mark", bytes: utf16(text, "little") },
  { what: "UTF-16 BE without a mark", bytes: utf16("a = 1", "big") },
  { what: "an archive", bytes: Buffer.of(0x1f, 0x8b, 8, 0) },
])("$what is not a text file", ({ bytes }) => {
  expect(() => decodeTextFile(bytes)).toThrow("not a text file");
});

test("a named file's error begins with the name", () => {
  expect(decodeNamedFile("a.token", Buffer.from("\ufeffa"))).toBe("a");
  expect(() => decodeNamedFile("a.token", Buffer.from("a\0"))).toThrow(/^a\.token: not a text file/u);
});

test("a request body may end in a zero byte, as Consul allows after JSON", () => {
  expect(decodeText(Buffer.from("{}\0"))).toBe("{}\0");
});

test("an empty file decodes to an empty string", () => {
  expect(decodeTextFile(new Uint8Array())).toBe("");
  expect(decodeTextFile(Buffer.from("\ufeff"))).toBe("");
});
