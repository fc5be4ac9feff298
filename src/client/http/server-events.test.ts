import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { serverEvents, type ServerEvent } from "./server-events.ts";

async function read(text: string, cuts: readonly number[] = []): Promise<readonly ServerEvent[]> {
  const bytes = new TextEncoder().encode(text);
  const offsets = [0, ...cuts.map((cut) => cut % (bytes.length + 1)).toSorted((a, b) => a - b), bytes.length];
  async function* body(): AsyncGenerator<Uint8Array> {
    for (const [at, from] of offsets.entries()) yield bytes.slice(from, offsets[at + 1]);
  }
  return Array.fromAsync(serverEvents(body()));
}

test.each<readonly [string, string, readonly ServerEvent[]]>([
  ["an event", "event: put\nid: 7\ndata: {}\n\n", [{ event: "put", data: "{}", id: "7" }]],
  [
    "lines that end as on other systems",
    "data: a\r\rdata: b\r\n\r\n",
    [
      { event: "", data: "a", id: "" },
      { event: "", data: "b", id: "" },
    ],
  ],
  ["data of many lines", "data: a\ndata:b\ndata\n\n", [{ event: "", data: "a\nb\n", id: "" }]],
  ["a sign of life that moves the id", ": heartbeat\nid: 9\n\n", [{ event: "", data: "", id: "9" }]],
  [
    "an id that stays",
    "id: 1\ndata: a\n\ndata: b\n\n",
    [
      { event: "", data: "a", id: "1" },
      { event: "", data: "b", id: "1" },
    ],
  ],
  ["what is no field, and a mark of the byte order", "\uFEFF: hello\nretry: 5\nx: y\n\n\n", []],
  ["an event that is not finished", "data: a\n", []],
])("reads %s", async (_, text, events) => {
  expect(await read(text)).toEqual([...events]);
});

test("parses the same for any chunk boundaries", async () => {
  const text = ': heartbeat\r\nid: 8~é\r\n\r\nevent: put\rdata: {"key":"😀"}\r\rdata: a\n\ndata: b\r\n\r\n';
  const full = await read(text);
  expect(full).toHaveLength(4);
  await fc.assert(
    fc.property(fc.array(fc.nat(200), { maxLength: 12 }), async (cuts) => {
      expect(await read(text, cuts)).toEqual([...full]);
    }),
  );
});
