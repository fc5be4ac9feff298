import { expect, test } from "bun:test";
import { DefaultHost } from "./http2-default-host.ts";

const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
/** GET, https and `/` from the static table. */
const get = "\x82\x87\x84";

function frame(type: number, payload: string, { flags = 5, id = 1 } = {}): string {
  return (
    String.fromCharCode(0, payload.length >> 8, payload.length & 255, type, flags, 0, 0, 0, id) + payload
  );
}

function completed(payload: string, { flags = 5, id = 1 } = {}): string {
  return frame(1, payload, { flags: flags - 4, id }) + frame(9, "\x0f\x17\x07invalid", { flags: 4, id });
}

/** Also checks that the output does not depend on where the input is split. */
function filtered(frames: string): string {
  const input = Buffer.from(preface + frames, "latin1");
  const [whole = "", ...others] = [input.length, 1, 7].map((size) => {
    const filter = new DefaultHost();
    const parts: Uint8Array[] = [];
    for (let at = 0; at < input.length; at += size) parts.push(filter.push(input.subarray(at, at + size)));
    return Buffer.concat(parts).toString("latin1");
  });
  expect(others).toEqual([whole, whole]);
  return whole.slice(preface.length);
}

test.each([
  ["static fields", get, 5],
  ["a new table size", `\x3f\xe1\x1f${get}`, 5],
  ["a long value that looks like an authority", `${get}\x40\x01a\x7f\x03${"\x81".repeat(130)}`, 5],
  ["padding and a priority", `\x02\x81\x81\x81\x81\x81${get}\x81\x81`, 0x2d],
])("adds a host to a request with %s", (_, payload, flags) => {
  const settings = frame(4, "", { flags: 0, id: 0 });
  expect(filtered(settings + frame(1, payload, { flags }))).toBe(settings + completed(payload, { flags }));
});

test.each([
  ["an indexed name", frame(1, `${get}\x41\x01a`)],
  ["an indexed host", frame(1, `${get}\x0f\x17\x01a`)],
  ["a literal name", frame(1, `${get}\x00\x04host\x01a`)],
  ["a Huffman-coded name", frame(1, `${get}\x40\x88\xb8\x3b\x53\x39\xec\x32\x7d\x7f\x01a`)],
  ["a continuation", frame(1, get, { flags: 1 }) + frame(9, "\x41\x01a", { flags: 4 })],
  ["a truncated field", frame(1, `${get}\x00\x7f${"\xff".repeat(200)}`)],
])("changes nothing from a request with %s on", (_, first) => {
  const frames = first + frame(1, `${get}\xbe`, { id: 3 });
  expect(filtered(frames)).toBe(frames);
});

test("leaves bodies and trailers alone", () => {
  const rest = frame(0, frame(1, get, { id: 3 }), { flags: 0 }) + frame(1, "\x00\x01a\x01b");
  expect(filtered(frame(1, get, { flags: 4 }) + rest + frame(1, get, { id: 3 }))).toBe(
    completed(get, { flags: 4 }) + rest + completed(get, { id: 3 }),
  );
});
