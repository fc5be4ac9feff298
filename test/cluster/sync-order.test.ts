/**
 * A real server under strace: each write is durable before its acknowledgement leaves the process. A kill cannot show
 * this, since the page cache survives it. The tests continue from the previous one's state.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { LoopbackHost } from "../../tools/harness/launch.ts";
import { have } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { straceMissing } from "../../tools/torture/failed-syncs.ts";
import { durableAt, straceInto, syncedAt, SyscallTrace, type Syscall } from "../support/syscall-trace.ts";

const slowMs = 180_000;
let traced: LoopbackHost;
let trace: SyscallTrace;
let peer: LoopbackHost;

const dataDirOf = (host: LoopbackHost): string => join(realpathSync(host.folder), "data");
const calls = (): readonly Syscall[] => trace.read();
const find = (what: string, matches: (call: Syscall) => boolean): Promise<Syscall> =>
  until(`the trace shows ${what}`, () => calls().find(matches) ?? false);
const received = (text: string): Promise<Syscall> =>
  find(`the request ${text}`, ({ kind, data }) => kind === "receive" && data.includes(text));
const written = (file: string, text: string, after = 0): Promise<Syscall> =>
  find(
    `a write to ${file}`,
    ({ kind, target, data, start }) =>
      kind === "write" && start > after && target.includes(file) && data.includes(text),
  );
const responseTo = async (request: string): Promise<Syscall> => {
  const { target, end } = await received(request);
  return written(target, "HTTP/1.1 200", end);
};

function serverCommand(host: LoopbackHost, ...args: readonly string[]): readonly string[] {
  const autopilot = '-hcl=autopilot { server_stabilization_time = "1ms" }';
  return [program, "agent", "-server", `-data-dir=${dataDirOf(host)}`, autopilot, ...host.flags, ...args];
}

async function send(path: string, init?: RequestInit): Promise<string> {
  const response = await fetch(path, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} answered ${response.status}: ${text}`);
  return text;
}

async function expectDurablePut(key: string): Promise<void> {
  await send(`${traced.url}/v1/kv/${key}`, { method: "PUT", body: "1" });
  const response = await responseTo(`PUT /v1/kv/${key}`);
  const write = await written("/segment-", key);
  expect(durableAt(calls(), write)).toBeLessThan(response.start);
}

/** Returns `LastLog` of each AppendEntries response. MessagePack encodes an index below 128 as that byte. */
function acknowledgedIndexes({ data }: Syscall): readonly number[] {
  return [...data.matchAll(/\xa7LastLog(.)\xae/gsu)].map(([, byte = ""]) => byte.charCodeAt(0));
}

describe.if(have("strace", straceMissing()))("durable before the acknowledgement", () => {
  beforeAll(async () => {
    [traced, peer] = [await LoopbackHost.reserve(), await LoopbackHost.reserve()];
    trace = new SyscallTrace(join(traced.folder, "trace"));
    const command = serverCommand(traced, "-node=traced", "-bootstrap-expect=1");
    const agents = [
      traced.launch([...straceInto(join(traced.folder, "trace")), ...command]),
      peer.launch(serverCommand(peer, "-node=peer")),
    ] as const;
    await agents[0].until("a leader", () => traced.listsNode("traced"));
    await agents[1].until("its API", async () => (await fetch(`${peer.url}/v1/agent/members`)).ok);
  }, slowMs);
  afterAll(() => Promise.all([traced, peer].map((host) => host[Symbol.asyncDispose]())));

  test("an entry of the only server", () => expectDurablePut("written-alone"), slowMs);
  test("a registration, in the journal and then in its file", checkRegistration, slowMs);
  test("a snapshot, with its files and its name", checkSnapshot, slowMs);

  test(
    "an entry of a leader whose quorum includes itself",
    async () => {
      await send(`${peer.url}/v1/agent/join/127.0.0.1:${traced.port("serf-lan")}`, { method: "PUT" });
      await until(
        "two voters",
        async () =>
          (await send(`${traced.url}/v1/operator/raft/configuration`)).match(/"Voter": ?true/gu)?.length ===
          2,
      );
      await expectDurablePut("written-as-leader");
    },
    slowMs,
  );

  test(
    "a vote",
    async () => {
      await until("a transfer", () =>
        send(`${traced.url}/v1/operator/raft/transfer-leader`, { method: "POST" }),
      );
      const request = await received("LeadershipTransfer\xc3");
      const response = await written(request.target, "Granted\xc3", request.end);
      const write = await written("/segment-", `127.0.0.1:${peer.port("server")}`, request.end);
      expect(durableAt(calls(), write)).toBeLessThan(response.start);
    },
    slowMs,
  );

  test(
    "an entry of a follower",
    async () => {
      const key = "written-as-follower";
      await until("a write", () => send(`${peer.url}/v1/kv/${key}`, { method: "PUT", body: "1" }));
      const [{ CreateIndex }] = JSON.parse(await send(`${peer.url}/v1/kv/${key}`)) as [
        { CreateIndex: number },
      ];
      const { target } = await received(key);
      const response = await find(
        "the acknowledgement",
        (call) =>
          call.kind === "write" &&
          call.target === target &&
          acknowledgedIndexes(call).some((index) => index >= CreateIndex),
      );
      const write = await written("/segment-", key);
      expect(durableAt(calls(), write)).toBeLessThan(response.start);
    },
    slowMs,
  );
});

async function checkRegistration(): Promise<void> {
  const Name = "registered-service";
  await send(`${traced.url}/v1/agent/service/register`, { method: "PUT", body: JSON.stringify({ Name }) });
  const response = await responseTo("PUT /v1/agent/service/register");
  const record = await written(".journal", Name);
  const created = await find(
    "the journal's creation",
    ({ kind, data }) => kind === "open" && data === record.target,
  );
  const file = await written("/services/", Name);
  const renamed = await find(
    "a rename",
    ({ kind, data }) => kind === "rename" && data.startsWith(file.target),
  );
  const cleared = await written(record.target, " ".repeat(4_096), record.end);
  const all = calls();
  expect(durableAt(all, record)).toBeLessThan(response.start);
  expect(syncedAt(all, dataDirOf(traced), created)).toBeLessThan(response.start);
  expect(durableAt(all, file)).toBeLessThan(renamed.start);
  expect(syncedAt(all, dirname(file.target), renamed)).toBeLessThan(cleared.start);
}

async function checkSnapshot(): Promise<void> {
  await send(`${traced.url}/v1/snapshot`);
  const response = await responseTo("GET /v1/snapshot");
  const staged = dirname((await written("/state.bin", "")).target);
  const renamed = await find("a rename", ({ kind, data }) => kind === "rename" && data.startsWith(staged));
  const all = calls();
  for (const name of readdirSync(renamed.data.slice(staged.length))) {
    const write = all.findLast(({ kind, target }) => kind === "write" && target === join(staged, name))!;
    expect(durableAt(all, write), name).toBeLessThan(renamed.start);
    expect(syncedAt(all, staged, write), name).toBeLessThan(renamed.start);
  }
  expect(syncedAt(all, dirname(staged), renamed)).toBeLessThan(response.start);
}
