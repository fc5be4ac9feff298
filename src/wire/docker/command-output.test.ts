import { expect, test } from "bun:test";
import { CommandOutput } from "./command-output.ts";

const framed = [1, 0, 0, 0, 0, 0, 0, 2, 104, 105, 2, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 1, 33];

function read(bytes: readonly number[], pieceBytes: number): string {
  let text = "";
  const output = new CommandOutput((some) => (text += new TextDecoder().decode(some)));
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    output.push(Uint8Array.from(bytes.slice(at, at + pieceBytes)));
  }
  return text;
}

test.each([1, 3, 9, 100])("demultiplexes both streams from chunks of %d bytes", (pieceBytes) => {
  expect(read(framed, pieceBytes)).toBe("hi!");
});

test("passes unframed output through", () => {
  const plain = [...new TextEncoder().encode("no frames\n")];
  expect([read(plain, 1), read(plain, 100)]).toEqual(["no frames\n", "no frames\n"]);
  expect(read([1, 0, 65, 66], 1)).toBe("\u0001\u0000AB");
});
