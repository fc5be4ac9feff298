import { describe, expect, test } from "bun:test";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { kvsApply, kvsGet } from "../../wire/rpc/methods.ts";
import { DirEntry, IndexedDirEntries, type KeyRequest, type KVSRequest } from "../../wire/kv/structs.ts";
import type { RemoteProgram } from "./job.ts";
import { runRemoteJob, type RunProgram } from "./remote-exec.ts";

const utf8 = new TextEncoder();
const textOf = (bytes: Uint8Array | null): string => new TextDecoder().decode(bytes ?? new Uint8Array(0));

interface World {
  /** Value of the job key. Default: no key. */
  readonly job?: object | string;
  readonly run?: RunProgram;
  /** Number of writes accepted before the session ends. */
  readonly writesMax?: number;
}

interface Outcome {
  readonly keys: readonly (readonly [string, string])[];
  readonly ran: readonly RemoteProgram[];
  readonly requests: readonly (KeyRequest | KVSRequest)[];
}

/** Runs a remote exec event against fake servers. */
async function obey({ job, run, writesMax = 100 }: World, clock = new ManualClock()): Promise<Outcome> {
  const keys: (readonly [string, string])[] = [];
  const ran: RemoteProgram[] = [];
  const requests: (KeyRequest | KVSRequest)[] = [];
  const rpc: Rpc = {
    call: async (method, request) => {
      requests.push(request as KeyRequest | KVSRequest);
      if (method.name === kvsGet.name) {
        const Value = utf8.encode(typeof job === "string" ? job : JSON.stringify(job));
        const Entries = job === undefined ? null : [DirEntry.make({ Value })];
        return IndexedDirEntries.make({ Entries }) as never;
      }
      expect(method.name).toBe(kvsApply.name);
      const { DirEnt, Op } = request as KVSRequest;
      expect([Op, DirEnt.Session]).toEqual(["lock", "s1"]);
      if (keys.length >= writesMax) return false as never;
      keys.push([displayText(DirEnt.Key), textOf(DirEnt.Value)]);
      return true as never;
    },
  };
  const deps = {
    rpc,
    clock,
    log: silentLog,
    run: async (program: RemoteProgram, print: (bytes: Uint8Array) => Promise<void>, cancel: AbortSignal) => {
      ran.push(program);
      return (await run?.(program, print, cancel)) ?? 0;
    },
    nodeName: "n1",
    datacenter: "dc1",
    token: () => "agent-secret",
  };
  const Payload = utf8.encode('{"Prefix":"_rexec","Session":"s1"}');
  await runRemoteJob(deps, {
    ID: "e1",
    Name: "_rexec",
    Payload,
    NodeFilter: "",
    ServiceFilter: "",
    TagFilter: "",
    Version: 1,
    LTime: 1,
  });
  return { keys, ran, requests };
}

test.each<{ readonly job: object; readonly program: RemoteProgram }>([
  { job: { Command: "uptime -p", Wait: 2e9 }, program: { kind: "shell", line: "uptime -p" } },
  { job: { Args: ["uname", "-s"] }, program: { kind: "program", argv: ["uname", "-s"] } },
  { job: { Script: btoa("#!/bin/sh\n") }, program: { kind: "script", bytes: utf8.encode("#!/bin/sh\n") } },
])("runs $program.kind and reports its exit code", async ({ job, program }) => {
  const { ran, keys, requests } = await obey({ job, run: async () => 3 });
  expect(ran).toEqual([program]);
  expect(keys).toEqual([
    ["_rexec/s1/n1/ack", ""],
    ["_rexec/s1/n1/exit", "3"],
  ]);
  expect(new Set(requests.map(({ Token }) => Token))).toEqual(new Set(["agent-secret"]));
});

describe("output", () => {
  test("is uploaded completely in ordered, numbered chunks", async () => {
    const long = "x".repeat(5_000);
    const { keys } = await obey({
      job: { Command: "c" },
      run: async (_, print) => {
        await print(utf8.encode("a"));
        await print(utf8.encode(long));
        await print(utf8.encode("z"));
        return 0;
      },
    });
    const output = keys.filter(([key]) => key.includes("/out/"));
    expect(output.map(([key]) => key.split("/").at(-1))).toEqual(["00000", "00001", "00002"]);
    expect(output.map(([, text]) => text).join("")).toBe(`a${long}z`);
    expect(keys.at(-1)).toEqual(["_rexec/s1/n1/exit", "0"]);
  });

  test("is flushed promptly, with heartbeats during silence", async () => {
    const clock = new ManualClock();
    const { keys } = await obey(
      {
        job: { Command: "c", Wait: 2e9 },
        run: async (_, print) => {
          await clock.pass(2_000);
          await print(utf8.encode("soon"));
          await clock.pass(500);
          return 0;
        },
      },
      clock,
    );
    expect(keys.slice(1, -1)).toEqual([
      ["_rexec/s1/n1/out/00000", ""],
      ["_rexec/s1/n1/out/00001", "soon"],
    ]);
    expect(clock.timerCount).toBe(0);
  });
});

test("a program that cannot be started ends with 255", async () => {
  const { keys } = await obey({ job: { Command: "c" }, run: () => Promise.reject(new Error("ENOENT")) });
  expect(keys.at(-1)).toEqual(["_rexec/s1/n1/exit", "255"]);
});

test.each([
  { why: "without a job", world: {}, reads: 2 },
  { why: "for what is no job", world: { job: "[" }, reads: 1 },
  { why: "for a job without a command", world: { job: {} }, reads: 1 },
  { why: "once the session has ended", world: { job: { Command: "c" }, writesMax: 0 }, reads: 1 },
])("nothing runs $why", async ({ world, reads }) => {
  const { ran, keys, requests } = await obey(world);
  expect({ ran, keys }).toEqual({ ran: [], keys: [] });
  expect(requests.filter((one) => "Key" in one)).toHaveLength(reads);
});
