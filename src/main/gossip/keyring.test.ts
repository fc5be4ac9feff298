import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { openKeyring } from "./keyring.ts";

test("the keyring file wins, unless it is damaged", async () => {
  const folder = mkdtempSync(join(tmpdir(), "gossip-keyring-"));
  const path = join(folder, "local.keyring");
  const lines: string[] = [];
  const log = {
    ...silentLog,
    warn: (text: string, fields?: object) => lines.push(text + JSON.stringify(fields)),
  };
  const key = new Uint8Array(32).fill(1).toBase64();
  const other = new Uint8Array(32).fill(2).toBase64();
  const open = async (configured: string | undefined): Promise<string | undefined> => {
    const keyring = await openKeyring({ configured, path, log });
    return keyring === undefined ? undefined : keyring.primary.toBase64();
  };
  expect(await open(undefined)).toBeUndefined();
  expect(await open(key)).toBe(key);
  expect(await open(`${key.slice(0, 20)}\n${key.slice(20)}`)).toBe(key);
  expect(await open(undefined)).toBe(key);
  expect(lines).toEqual([]);
  expect(await open(other)).toBe(key);

  writeFileSync(path, `\ufeff${readFileSync(path, "utf8")}`);
  expect(await open(undefined)).toBe(key);
  writeFileSync(path, '["cut');
  expect(await rejection(open(undefined))).toThrow(`${path}: keyring: the file is not valid JSON`);
  expect(await open(other)).toBe(other);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toContain("keyring file is damaged, using the key provided with -encrypt");
  expect(readFileSync(`${path}.damaged`, "utf8")).toBe('["cut');
  expect(await open(undefined)).toBe(other);

  writeFileSync(path, "\0\0\0\0");
  expect(await rejection(open(other))).toThrow(`${path}: not a text file`);
  rmSync(folder, { recursive: true });
});
