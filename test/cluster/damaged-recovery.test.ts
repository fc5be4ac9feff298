import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../src/lib/log.ts";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { writeKnownVoters } from "../../src/runtime/raft-store/known-voters.ts";
import { withRepairedStores } from "../../src/main/server/raft-stores.ts";

test("a server without its log refuses peers.json, and awaits a repair once the file is deleted", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "raft-stores-"));
  using _ = { [Symbol.dispose]: () => rmSync(dataDir, { recursive: true }) };
  const peersFile = join(dataDir, "raft", "peers.json");
  mkdirSync(join(dataDir, "raft"));
  for (const path of [peersFile, join(dataDir, "raft", "peers.info")]) writeFileSync(path, "[]");
  await writeKnownVoters(dataDir, ["127.0.0.2:8300"]);

  const start = (): Promise<string | undefined> =>
    withRepairedStores(dataDir, { clock: systemClock, log: silentLog }, async ({ store }, damage) => {
      await store.close();
      return damage;
    });
  expect(await rejection(start())).toThrow(`delete ${peersFile} and start again`);

  rmSync(peersFile);
  expect(await start()).toEndWith("manifest is missing");
});
