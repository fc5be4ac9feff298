import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { forEachArrayItem } from "./array-items.ts";

async function itemsOf(text: string, chunkBytes: number): Promise<readonly unknown[]> {
  const bytes = new TextEncoder().encode(text);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  const items: unknown[] = [];
  await forEachArrayItem(chunks(), (item) => void items.push(item));
  return items;
}

test.each([1, 2, 3, 7, 1_000])("splits a list that arrives in chunks of %d bytes", async (size) => {
  const rows = [{ a: '}]"\\', b: [{ c: "北京" }, []] }, {}, { d: "\\" }];
  expect(await itemsOf(`${JSON.stringify(rows, undefined, 2)}\n`, size)).toEqual(rows);
  expect(await itemsOf('[{"n":18446744073709551615}]', size)).toEqual([{ n: 18446744073709551615n }]);
  expect(await itemsOf("[]", size)).toEqual([]);
});

test.each(["", "[", '[{"a":1}', '[{"a":"}]', "{}", "[1]", "[]{}", "[{]}]", "<html>"])(
  "rejects %p",
  async (text) => {
    expect(await rejection(itemsOf(text, 4))).toThrow("failed to decode the agent's reply");
  },
);
