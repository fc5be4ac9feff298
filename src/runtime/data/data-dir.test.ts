import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { claimDataDir, DataDirError, loadOrCreateNodeId } from "./data-dir.ts";
import { liveOwnerPid } from "./lock-owner.ts";
import { readProcess, type ProcessRow } from "../process/process-table.ts";
import { until } from "../testing/until.ts";
import { haveLinux } from "../../../tools/harness/host-needs.ts";

const folder = mkdtempSync(join(tmpdir(), "data-dir-"));
afterAll(() => rmSync(folder, { recursive: true }));

const first = "11111111-2222-3333-4444-555555555555";
const other = "99999999-2222-3333-4444-555555555555";

function dataDir(name: string): string {
  const path = join(folder, name);
  mkdirSync(path);
  return path;
}

test("release does not throw if the lock file cannot be removed", () => {
  const path = dataDir("locked");
  const claim = claimDataDir(path);
  // `rmSync` fails on a directory for every user, including root.
  rmSync(join(path, "proconsul.lock"));
  mkdirSync(join(path, "proconsul.lock"));
  expect(() => claim[Symbol.dispose]()).not.toThrow();
});

describe("a lock", () => {
  const lockOf = (path: string): string => join(path, "proconsul.lock");
  /** A long-running process with an agent's command name. */
  const agent = spawn("sleep", ["600"], { argv0: "proconsul agent", stdio: "ignore" });
  // `spawn` may return before the kernel has set the new command line.
  beforeAll(async () => {
    const path = `/proc/${agent.pid}/cmdline`;
    while (existsSync(path) && !readFileSync(path, "utf8").startsWith("proconsul")) await Bun.sleep(1);
  });
  afterAll(() => void agent.kill());
  const dayAgo = new Date(Date.now() - 86_400_000);

  test("is honored while its agent runs", () => {
    const path = dataDir("running");
    writeFileSync(lockOf(path), `${agent.pid}\n`);
    expect(() => claimDataDir(path)).toThrow(`in use by another agent (pid ${agent.pid})`);
  });

  const isLinux = haveLinux();

  test.if(isLinux)("is stale once its agent is a zombie", async () => {
    const path = dataDir("zombie");
    const script = `require("./data-dir.ts").claimDataDir(${JSON.stringify(path)}); setTimeout(() => {}, 120_000);`;
    // `sleep` reaps nothing.
    const argv = ["sh", "-c", '"$0" -e "$1" & exec sleep 120', process.execPath, script];
    await using parent = Bun.spawn(argv, { cwd: import.meta.dirname });
    await until("the claim", () => existsSync(lockOf(path)) && liveOwnerPid(lockOf(path)) !== undefined);
    const pid = Number(liveOwnerPid(lockOf(path)));
    expect(readProcess(pid)?.parentPid).toBe(parent.pid);
    process.kill(pid, "SIGKILL");
    await until("a zombie", () => readProcess(pid)?.isZombie === true);
    expect(liveOwnerPid(lockOf(path))).toBeUndefined();
  });

  const row: ProcessRow = {
    pid: Number(agent.pid),
    parentPid: 1,
    groupId: 1,
    started: 5_000,
    isZombie: false,
  };

  test.each([
    { what: "its owner", start: "5000", listed: row, isHeld: true },
    { what: "a reused pid", start: "4000", listed: row, isHeld: false },
    { what: "a zombie", start: "5000", listed: { ...row, isZombie: true }, isHeld: false },
    { what: "an agent that recorded no start", start: "", listed: row, isHeld: true },
    { what: "nothing", start: "4000", listed: undefined, isHeld: true },
  ])("on macOS, where ps shows $what, is held: $isHeld", ({ what, start, listed, isHeld }) => {
    const lock = lockOf(dataDir(what));
    writeFileSync(lock, `${row.pid}\n\n${start}`);
    expect(liveOwnerPid(lock, () => listed) === row.pid).toBe(isHeld);
  });

  test("is honored if an agent takes it over while ps runs", () => {
    const lock = lockOf(dataDir("race"));
    writeFileSync(lock, `${row.pid}\n\n4000`);
    const takeOver = (): ProcessRow => {
      writeFileSync(lock, `${row.pid}\n\n5000`);
      return row;
    };
    expect(liveOwnerPid(lock, takeOver)).toBe(row.pid);
  });

  test.if(isLinux).each([
    { what: "a pid alone, and is older than who has it", more: "", at: dayAgo },
    { what: "the pid and another beginning", more: "1 another-start\n", at: new Date() },
  ])("is taken over when it names $what", ({ what, more, at }) => {
    const path = dataDir(what);
    writeFileSync(lockOf(path), `${agent.pid}\n${more}`);
    utimesSync(lockOf(path), at, at);
    using claim = claimDataDir(path);
    void claim;
    expect(readFileSync(lockOf(path), "utf8")).toStartWith(`${process.pid}\n`);
  });
});

describe("the node ID", () => {
  test.each([
    { what: "empty", left: "" },
    { what: "full of zeros", left: "\0".repeat(36) },
    { what: "garbled", left: first.replace("-", ",") },
    { what: "cut", left: first.slice(0, 9) },
  ])("survives a power failure that leaves its file $what", ({ what, left }) => {
    const path = dataDir(what);
    expect(loadOrCreateNodeId(path, undefined, () => first)).toBe(first);
    writeFileSync(join(path, "node-id"), left);
    expect(loadOrCreateNodeId(path, undefined, () => other)).toBe(first);
    expect(readFileSync(join(path, "node-id"), "utf8")).toBe(first);
  });

  test("changes when its file is removed or an ID is configured", () => {
    const path = dataDir("removed");
    loadOrCreateNodeId(path, undefined, () => first);
    rmSync(join(path, "node-id"));
    expect(loadOrCreateNodeId(path, undefined, () => other)).toBe(other);
    expect(loadOrCreateNodeId(path, first)).toBe(first);
    expect(loadOrCreateNodeId(path, undefined, () => other)).toBe(first);
  });

  test("is regenerated for a client if lost, and is an error for a server", () => {
    const path = dataDir("unknown");
    writeFileSync(join(path, "node-id"), "");
    expect(loadOrCreateNodeId(path, undefined, () => first)).toBe(first);
    const server = dataDir("server");
    mkdirSync(join(server, "raft"));
    writeFileSync(join(server, "node-id"), "");
    expect(() => loadOrCreateNodeId(server, undefined, () => first)).toThrow(DataDirError);
    writeFileSync(join(path, "node-id"), "my-node");
    rmSync(join(path, "node-id.copy"));
    expect(() => loadOrCreateNodeId(path, undefined, () => first)).toThrow("holds no node id");
  });
});
