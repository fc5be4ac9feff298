import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { ContentEncoding } from "../../http/ui/files.ts";
import { silentLog } from "../../lib/log.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { folderFiles } from "./folder.ts";

let outside = "";
let folder = "";

beforeAll(() => {
  outside = mkdtempSync(join(tmpdir(), "own ui "));
  folder = join(outside, "site");
  mkdirSync(join(folder, "sub"), { recursive: true });
  writeFileSync(join(outside, "secret.txt"), "secret");
  writeFileSync(join(folder, "short.js"), "short");
  writeFileSync(join(folder, "sub", "long name.js"), "long ".repeat(1000));
  writeFileSync(join(folder, "picture.png"), Buffer.alloc(5000));
  writeFileSync(join(folder, "huge.bin"), Buffer.alloc(17 * 1024 * 1024, 7));
  symlinkSync(join(folder, "short.js"), join(folder, "link.js"));
});

afterAll(() => rmSync(outside, { recursive: true, force: true }));

async function read(
  name: string,
  accepted: readonly ContentEncoding[] = ["br", "gzip"],
): Promise<readonly [packing: ContentEncoding | undefined, bytes: Buffer] | undefined> {
  const file = await folderFiles(folder, silentLog, new Retention()).find(name);
  if (file === undefined) return undefined;
  const { body, packing } = await file.read(accepted);
  const parts: Uint8Array[] = [];
  if (typeof body === "string" || body instanceof Uint8Array) parts.push(Buffer.from(body));
  else for await (const part of body) parts.push(Buffer.from(part));
  return [packing, Buffer.concat(parts)];
}

test.each([
  "../secret.txt",
  "sub/../../secret.txt",
  "sub",
  "",
  "/short.js",
  "sub//x",
  ".",
  "short.js\0",
  "no",
])("does not serve %j", async (name) => {
  expect(await read(name)).toBeUndefined();
});

test("serves files unchanged, and gzips long text if accepted", async () => {
  expect(await read("short.js")).toEqual([undefined, Buffer.from("short")]);
  expect(await read("link.js")).toEqual([undefined, Buffer.from("short")]);
  expect((await read("picture.png"))?.[0]).toBeUndefined();
  const [packing, bytes] = (await read("sub/long name.js")) ?? [];
  expect([packing, gunzipSync(bytes ?? "").toString()]).toEqual(["gzip", "long ".repeat(1000)]);
  expect((await read("sub/long name.js", ["br"]))?.[1].length).toBe(5000);
});

test("streams a large file", async () => {
  const [, bytes] = (await read("huge.bin")) ?? [];
  expect(bytes?.equals(Buffer.alloc(17 * 1024 * 1024, 7))).toBe(true);
});

test("rereads a changed file", async () => {
  const files = folderFiles(folder, silentLog, new Retention());
  const path = join(folder, "changing.js");
  const texts: string[] = [];
  const versions = new Set<string>();
  for (const [seconds, text] of [
    [1000, "one "],
    [2000, "two "],
  ] as const) {
    writeFileSync(path, text.repeat(1000));
    utimesSync(path, seconds, seconds);
    const file = await files.find("changing.js");
    versions.add(file?.version ?? "");
    const body = (await file?.read(["gzip"]))?.body;
    texts.push(gunzipSync(body as Uint8Array).toString("utf8", 0, 3));
  }
  expect(texts).toEqual(["one", "two"]);
  expect(versions.size).toBe(2);
});

test("compresses a file once, until the budget evicts it", async () => {
  const retention = new Retention(10_000);
  const file = await folderFiles(folder, silentLog, retention).find("sub/long name.js");
  const compressed = async (): Promise<Uint8Array> => (await file?.read(["gzip"]))?.body as Uint8Array;
  const first = await compressed();
  expect(await compressed()).toBe(first);
  const others = new Retention();
  others.map().set("same size", "", first.length);
  expect(retention.bytes).toBe(others.bytes);
  retention.map().set("a large result", "", 10_000);
  const second = await compressed();
  expect(second).not.toBe(first);
  expect(second).toEqual(first);
});
