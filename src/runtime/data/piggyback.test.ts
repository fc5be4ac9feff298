import { afterAll, expect, test } from "bun:test";
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import { change, someEntries } from "../../raft/node/log-store.contract.ts";
import type { LogStore } from "../../raft/node/log-store.ts";
import { openLmdbLogStore } from "../raft-store/log-store.ts";
import type { AgentFiles } from "../../agent/files.ts";
import { openAgentFiles } from "./agent-files.ts";
import { ChangeFile } from "./change-file.ts";
import { Piggyback } from "./piggyback.ts";

const root = mkdtempSync(join(tmpdir(), "piggyback-"));
afterAll(() => rmSync(root, { recursive: true }));

const newFolder = (): string => mkdtempSync(join(root, "data-"));
const afterIo = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A server's registration files and Raft log on the real disk. Checkpoints run only when `clock` advances. */
class Server {
  readonly clock = new ManualClock();
  readonly piggyback = new Piggyback();
  readonly dataDir: string;
  readonly files: AgentFiles;
  readonly store: Promise<LogStore>;

  constructor(dataDir = newFolder()) {
    const { clock, piggyback } = this;
    this.dataDir = dataDir;
    this.files = openAgentFiles({ dataDir, clock, log: silentLog, piggyback });
    const path = join(dataDir, "raft", "log");
    this.store = openLmdbLogStore({ path, codec: entryCodec, log: silentLog, paddingUser: piggyback });
  }

  async commit(bytes = 100): Promise<void> {
    const store = await this.store;
    const next = store.lastIndex + 1;
    const entries = someEntries(next, next).map((entry) => ({ ...entry, data: new Uint8Array(bytes) }));
    await store.commit({ changes: [change({ entries })] });
  }

  /** Changes a service, and commits an entry in the same iteration of the event loop, as a leader does. */
  async register(id: string, text: string | undefined): Promise<void> {
    await Promise.all([this.store, this.files.list("checks")]);
    const saved =
      text === undefined ? this.files.remove("services", id) : this.files.write("services", id, text);
    await Promise.all([saved, afterIo().then(() => this.commit())]);
  }

  /** Overwrites both files of the Raft journal. */
  async rotateTwice(): Promise<void> {
    for (let count = 0; count < 3; count += 1) await this.commit(2_097_152);
  }

  /** Returns a copy of the disk, as a kill would leave it. */
  killed(): string {
    const copy = newFolder();
    cpSync(this.dataDir, copy, { recursive: true });
    return copy;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.files.close();
    await (await this.store).close();
  }
}

async function textsIn(dataDir: string): Promise<readonly string[]> {
  const files = openAgentFiles({ dataDir, clock: new ManualClock(), log: silentLog });
  const found = await files.list("services");
  await files.close();
  return found.map(({ text }) => text).sort();
}

test("changes that a commit carries need no write of their own, and survive a kill", async () => {
  await using server = new Server();
  for (const [id, text] of [
    ["a", "a1"],
    ["b", "b1"],
    ["a", undefined],
    ["b", "b2"],
    ["c", 'ü\n"c'],
  ] as const) {
    await server.register(id, text);
  }
  expect(statSync(join(server.dataDir, "registrations-a.journal")).size).toBe(4_096);
  expect(await textsIn(server.killed())).toEqual(["b2", 'ü\n"c']);
});

test("a change that no commit carries, or that is too large for it, includes the carried ones", async () => {
  await using server = new Server();
  await server.register("a", "a1");
  await server.register("b", "b1");
  await server.files.write("services", "c", "c1");
  await server.register("d", "d1");
  await server.register("e", "e".repeat(3_900));
  const copy = server.killed();
  rmSync(join(copy, "raft"), { recursive: true });
  expect(await textsIn(copy)).toEqual(["a1", "b1", "c1", "d1", "e".repeat(3_900)]);
});

test("the Raft journal reuses a file only after its changes have been copied", async () => {
  await using server = new Server();
  await server.register("a", "a1");
  await server.register("b", "b1");
  await server.rotateTwice();
  expect(readFileSync(join(server.dataDir, "raft/log/journal-a")).includes('"After"')).toBe(false);
  expect(await textsIn(server.killed())).toEqual(["a1", "b1"]);
});

test("a restarted log that is used before the registrations are read loses none", async () => {
  await using first = new Server();
  await first.register("a", "a1");
  await first.register("b", "b1");
  await using second = new Server(first.killed());
  await second.rotateTwice();
  expect(await textsIn(second.killed())).toEqual(["a1", "b1"]);
});

test("records that a checkpoint has covered do not undo an operator's edit", async () => {
  const server = new Server();
  await server.register("a", "a1");
  await server.register("b", "b1");
  await server[Symbol.asyncDispose]();
  rmSync(join(server.dataDir, "services"), { recursive: true });
  await using next = new Server(server.dataDir);
  await next.register("c", "c1");
  expect(await textsIn(next.killed())).toEqual(["c1"]);
});

test("no change depends on the Raft journal while checkpoints fail", async () => {
  await using server = new Server();
  await server.register("a", "a1");
  await server.register("b", "b1");
  writeFileSync(join(server.dataDir, "services"), "not a directory");
  server.clock.advance(50);
  while (server.clock.timerCount === 0) await afterIo();
  await server.register("c", "c1");
  await server.register("d", "d1");
  const copy = server.killed();
  for (const name of ["raft", "services"]) rmSync(join(copy, name), { recursive: true });
  expect(await textsIn(copy)).toEqual(["a1", "b1", "c1", "d1"]);
});

test("ignores a torn record in the Raft journal", async () => {
  await using server = new Server();
  for (const text of ["first", "acknowledged", "torn"]) await server.register("a", text);
  const copy = server.killed();
  const path = join(copy, "raft/log/journal-a");
  const content = readFileSync(path);
  writeFileSync(path, content.fill(0, content.indexOf("torn"), content.indexOf("torn") + 2));
  expect(await textsIn(copy)).toEqual(["acknowledged"]);
});

test("a change whose commit fails is written to the journal's own file", async () => {
  const piggyback = new Piggyback();
  const path = join(newFolder(), "journal");
  const file = new ChangeFile(path, piggyback);
  await file.append(new Map([["a", "one"]]));
  const appended = file.append(new Map([["b", "two"]]));
  await afterIo();
  const padding = Buffer.alloc(4_000);
  piggyback.fill(padding);
  expect(padding.includes("two")).toBe(true);
  piggyback.failed(new Error("ENOSPC"));
  await appended;
  expect(readFileSync(path).includes("two")).toBe(true);
  await file.close();
});

test("the log refuses to overwrite padding that cannot be released", async () => {
  await using server = new Server();
  server.piggyback.onRelease(() => Promise.reject(Object.assign(new Error("no space"), { code: "ENOSPC" })));
  expect(await rejection(server.rotateTwice())).toThrow("no space left for the raft log");
  expect(Number((await server.store).lastIndex)).toBe(2);
});

test("a kill at any step keeps every acknowledged change", async () => {
  const changes = fc.record({
    id: fc.constantFrom("p", "q", "r"),
    size: fc.constantFrom(undefined, 1, 1, 1, 3_900, 5_000),
    hasCommit: fc.constantFrom(true, true, true, false),
  });
  const step = fc.oneof(changes, changes, changes, fc.constantFrom("rotate", "restart"));
  const property = fc.asyncProperty(fc.array(step, { minLength: 8, maxLength: 16 }), async (steps) => {
    let server = new Server();
    const expected = new Map<string, string>();
    for (const [at, one] of steps.entries()) {
      if (one === "rotate") await server.commit(2_097_152);
      else if (one === "restart") {
        const copy = server.killed();
        await server[Symbol.asyncDispose]();
        // LMDB may have been copied in the middle of a transaction.
        await textsIn(copy);
        rmSync(join(copy, "raft"), { recursive: true, force: true });
        server = new Server(copy);
      } else {
        const text = one.size === undefined ? undefined : `${at}`.padEnd(one.size, "x");
        if (one.hasCommit || text === undefined) await server.register(one.id, text);
        else await server.files.write("services", one.id, text);
        if (text === undefined) expected.delete(one.id);
        else expected.set(one.id, text);
      }
      const copy = server.killed();
      expect(await textsIn(copy)).toEqual([...expected.values()].sort());
      rmSync(copy, { recursive: true });
    }
    await server[Symbol.asyncDispose]();
  });
  await fc.assert(property, { numRuns: 10 });
}, 120_000);
