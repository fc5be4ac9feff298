import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { DecodeError } from "../../lib/errors.ts";
import { AuthorityRewriter, headerBlockBytesMax } from "./authority-rewriter.ts";

const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");
const [data, headers, continuation] = [0, 1, 9];

function frame(head: { type: number; flags: number; id: number }, ...parts: readonly Uint8Array[]): Buffer {
  const payload = Buffer.concat(parts);
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.set([head.type, head.flags], 3);
  header.writeUInt32BE(head.id, 5);
  return Buffer.concat([header, payload]);
}

const request = (id: number, ...parts: readonly Uint8Array[]): Buffer =>
  frame({ type: headers, flags: 4, id }, ...parts);

function rewritten(frames: readonly Uint8Array[], pieceBytes = Infinity): string {
  const input = Buffer.concat([preface, ...frames]);
  const rewriter = new AuthorityRewriter();
  const output: Uint8Array[] = [];
  for (let at = 0; at < input.length; at += pieceBytes) {
    output.push(...rewriter.push(input.subarray(at, at + pieceBytes)));
  }
  return Buffer.concat(output).subarray(preface.length).toString("hex");
}

const ours = Buffer.concat([hex("01 09"), Buffer.from("proconsul")]);
const joined = (...frames: readonly Uint8Array[]): string => Buffer.concat(frames).toString("hex");

test.each([Infinity, 1, 7])(
  "resolves the requests of RFC 7541 C.4, received in pieces of %d",
  (pieceBytes) => {
    const body = frame({ type: data, flags: 1, id: 1 }, Buffer.from("body"));
    const input = [
      request(1, hex("8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff")),
      body,
      request(3, hex("8286 84be 5886 a8eb 1064 9cbf")),
      request(5, hex("8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf")),
      request(7, hex("c0 bf")),
    ];
    expect(rewritten(input, pieceBytes)).toBe(
      joined(
        request(1, ours, hex("8286 84")),
        body,
        request(3, ours, hex("8286 84 0f09 86a8 eb10 649c bf")),
        request(5, ours, hex("8287 85 00 8825 a849 e95b a97d 7f89 25a8 49e9 5bb8 e8b4 bf")),
        request(7, ours, hex("0f09 86a8 eb10 649c bf")),
      ),
    );
  },
);

test.each([
  ["empty, from the static table", "81"],
  ["empty, as a literal", "41 00"],
  ["named by a plain literal", "00 0a3a617574686f72697479 012f"],
  ["named by a Huffman-coded literal", "10 88b83b5339ec327d7f 012f"],
  ["absent", ""],
  ["behind a table size update", "3fe11f 81"],
])("replaces an authority that is %s", (_name, field) => {
  expect(rewritten([request(1, hex(`${field} 83`))])).toBe(joined(request(1, ours, hex("83"))));
});

test("drops padding and priority, joins continuations, and adds nothing to trailers", () => {
  const input = [
    frame({ type: headers, flags: 0x28, id: 1 }, hex("02 0000000010 83 0000")),
    frame({ type: continuation, flags: 0, id: 1 }, hex("86")),
    frame({ type: continuation, flags: 4, id: 1 }),
    frame({ type: headers, flags: 5, id: 1 }, hex("00 0161 0162")),
  ];
  expect(rewritten(input)).toBe(joined(request(1, ours, hex("8386")), input[3] ?? hex("")));
});

const largeEntry = Buffer.concat([hex("40 0161 7f811e"), Buffer.alloc(3_968, "x")]);

test.each([
  ["an unknown table entry", [request(1, hex("be"))], "no table entry 62"],
  ["a truncated string", [request(1, hex("41 05 61"))], "truncated string"],
  ["a larger table than agreed", [request(1, hex("3fe21f"))], "table size"],
  ["a continuation of nothing", [frame({ type: continuation, flags: 4, id: 1 })], "out of order"],
  [
    "references that expand past the limit",
    [request(1, largeEntry, Buffer.alloc(100, 0xbe))],
    "headers above",
  ],
  [
    "endless empty continuations",
    [
      frame({ type: headers, flags: 0, id: 1 }),
      ...Array.from({ length: headerBlockBytesMax / 8 }, () =>
        frame({ type: continuation, flags: 0, id: 1 }),
      ),
    ],
    "headers above",
  ],
])("rejects %s", (_name, frames, message) => {
  expect(() => rewritten(frames)).toThrow(message);
});

test("any header block is rewritten or rejected with a DecodeError", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(255), (payload, flags) => {
      try {
        rewritten([frame({ type: headers, flags, id: 1 }, payload)]);
        return true;
      } catch (error) {
        return error instanceof DecodeError;
      }
    }),
  );
});

test("does not retain the chunks of an incomplete block", () => {
  const rewriter = new AuthorityRewriter();
  const last = frame({ type: continuation, flags: 4, id: 1 }, hex("8684"));
  const chunk = Buffer.concat([
    preface,
    frame({ type: headers, flags: 0, id: 1 }, hex("83")),
    last.subarray(0, -1),
  ]);

  rewriter.push(chunk);
  chunk.fill(0);

  expect(joined(...rewriter.push(last.subarray(-1)))).toBe(joined(request(1, ours, hex("838684"))));
});
