import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { DecodeError } from "../errors.ts";
import { fromBase64, isBase64 } from "./base64.ts";

/** Error offsets recorded from Go's encoding/base64. */
test.each([
  ["*", 0],
  ["a", 0],
  ["abc", 0],
  ["abcde", 4],
  ["abcd*", 4],
  ["a=bc", 1],
  ["=abc", 0],
  ["a===", 1],
  ["====", 0],
  ["ab-_", 2],
  ["abc\u0141", 3],
  ["ab=", 3],
  ["ab=\n", 4],
  ["ab=c", 2],
  ["99\n=/", 3],
  ["ab==x", 4],
  ["ab==\nx", 5],
  ["abc=x", 4],
  ["abc\n=x", 5],
  ["abcd=", 4],
  ["abcdab==abcd", 8],
  ["\u00e9", 0],
] as const)("%j is invalid base64 at byte %d", (text, at) => {
  expect(() => fromBase64(text)).toThrow(`illegal base64 data at input byte ${at}`);
});

test.each([
  ["", ""],
  ["\n", ""],
  ["aGVs\r\nbG8=", "hello"],
  ["aGk\n=", "hi"],
])("%j is %j", (text, plain) => {
  expect(fromBase64(text)).toEqual(new TextEncoder().encode(plain));
});

test("accepts exactly the strict syntax, although the runtime skips white space", () => {
  const extend = (texts: string[]): string[] =>
    texts.flatMap((text) => ["R", "=", " ", "\n"].map((c) => text + c));
  const all = [["", "abcd", "\t", "\f"]];
  for (let length = 0; length < 6; length += 1) all.push(extend(all[length] ?? []));
  const isAccepted = (text: string): boolean => {
    try {
      return fromBase64(text) instanceof Uint8Array;
    } catch (error) {
      return !(error instanceof DecodeError);
    }
  };
  expect(all.flat().filter((text) => isAccepted(text) !== isBase64(text.replaceAll("\n", "")))).toEqual([]);
});

test("decodes what Buffer encodes", () => {
  for (let length = 0; length < 120; length += 1) {
    const bytes = Uint8Array.from({ length }, (_, at) => at * 83 + length * 29);
    expect(fromBase64(Buffer.from(bytes).toString("base64"))).toEqual(bytes);
  }
});

test("decodes a large value under Node", async () => {
  const { outputs } = await Bun.build({ entrypoints: [join(import.meta.dir, "base64.ts")], target: "node" });
  const input = `${await outputs[0]?.text()}
    const bytes = Buffer.alloc(8_000_000, "value");
    console.log(bytes.equals(fromBase64(bytes.toBase64())));`;

  const { stdout, stderr } = spawnSync("node", ["--input-type=module"], { input, encoding: "utf8" });

  expect({ stdout, stderr }).toEqual({ stdout: "true\n", stderr: "" });
});
