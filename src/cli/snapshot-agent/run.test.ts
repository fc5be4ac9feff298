/** Runs the snapshot agent on a manual clock, against a fake agent and destinations in memory. */
import { expect, test } from "bun:test";
import { resolveClientSettings } from "../../client/http/settings.ts";
import type { HttpReply, HttpRequest } from "../../client/http/transport.ts";
import { packArchive } from "../../client/snapshot/testing/archives.ts";
import { FakeAgent } from "../../client/testing/fake-agent.ts";
import type { BackupStore } from "../../ports/backup-store.ts";
import { DecodeError } from "../../lib/errors.ts";
import { textAt } from "../../lib/text/json-path.ts";
import { silentLog } from "../../lib/log.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { buildConfig } from "./config.ts";
import { Login } from "./login.ts";
import { runSnapshotAgent } from "./run.ts";
import { MemoryStore } from "./testing/memory-store.ts";

const minuteMs = 60_000;
const archive = await packArchive(Uint8Array.of(0x80));
const settings = await resolveClientSettings(
  {},
  { env: {}, read: async () => archive, listFiles: async () => [], warn: () => undefined },
);

function response(body: string | Uint8Array, status = 200): HttpReply {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield typeof body === "string" ? new TextEncoder().encode(body) : body;
  }
  return { status, header: () => undefined, body: chunks() };
}

class World {
  readonly clock = new ManualClock();
  readonly agent = new FakeAgent(this.clock);
  /** Status by check ID. */
  readonly checks = new Map<string, string>();
  readonly lines: string[] = [];
  readonly unknownTokens = new Set<string>();
  isDown = false;
  isLoadable = true;
  reportCount = 0;
  loginCount = 0;
  /** Snapshots that are being decompressed, which takes real time. */
  #unpackingCount = 0;

  start(id: string, stores: readonly BackupStore[], values: Record<string, unknown>) {
    const config = buildConfig([{ where: "test", values }], {});
    const stopping = new AbortController();
    const record = (message: string): void => void this.lines.push(`${id}: ${message}`);
    const log = { ...silentLog, info: record, warn: record, error: record };
    const { clock } = this;
    const transport = { send: (request: HttpRequest) => this.#send(request), close: () => undefined };
    const host = { clock, files: { read: async () => archive } };
    const login = new Login({ host, transport, settings, config: config.login, log, stop: stopping.signal });
    const load = (): void => {
      this.#unpackingCount -= 1;
      if (!this.isLoadable) throw new DecodeError("Unrecognized msg type 99");
    };
    const targets = stores.map((store, at) => ({ label: `store ${at}`, store, staticName: "" }));
    const ended = runSnapshotAgent({ config, clock, log, login, targets, stop: stopping.signal, load }, id);
    const stop = async (): Promise<number> => {
      stopping.abort();
      await this.pass(1_000);
      return ended;
    };
    return { ended, stop };
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      do await settled();
      while (this.#unpackingCount > 0);
      await settled();
      if (this.clock.monotonicMs() >= endMs) return;
      this.clock.advance(Math.min(endMs, this.clock.nextMs) - this.clock.monotonicMs());
    }
  }

  async #send(request: HttpRequest): Promise<HttpReply> {
    if (this.isDown) {
      throw new NetworkError("refused", { errno: "ECONNREFUSED", address: undefined, cause: undefined });
    }
    if (this.unknownTokens.has(request.headers["X-Consul-Token"] ?? "")) {
      return response("ACL not found", 403);
    }
    const path = decodeURIComponent(request.target);
    if (/^\/v1\/(?:kv|session)\//u.test(path)) return this.agent.send(request);
    if (path === "/v1/snapshot") {
      this.#unpackingCount += 1;
      return response(archive);
    }
    if (path === "/v1/acl/login") {
      return response(JSON.stringify({ SecretID: `token-${(this.loginCount += 1)}` }));
    }
    if (path === "/v1/operator/backup") this.reportCount += 1;
    const body: unknown =
      request.body instanceof Uint8Array ? JSON.parse(new TextDecoder().decode(request.body)) : {};
    const [, verb, id = ""] = /^\/v1\/agent\/\w+\/(\w+)\/consul-snapshot:(.*)$/u.exec(path) ?? [];
    if (verb === "update") this.checks.set(id, textAt(body, "Status"));
    if (verb === "deregister") this.checks.delete(id.includes(":") ? id : `${id}:saving`);
    return response("");
  }
}

const old = ["consul-1500000000000000000.snap", "consul-1600000000000000000.snap"];
const foreign = [
  "consul-20200101.snap",
  "consul-1400000000000000000.snap.bak",
  "consul-x/consul-1400000000000000000.snap",
];

function storeWith(names: readonly string[]): MemoryStore {
  const store = new MemoryStore();
  for (const name of names) store.objects.set(name, archive);
  return store;
}

const once = { snapshot: { interval: "0", retain: 2 } };

test("one shot saves, deletes only its own oldest snapshots, and takes no lock", async () => {
  const [world, store] = [new World(), storeWith([...foreign, ...old])];
  expect(await world.start("a", [store], once).ended).toBe(0);
  expect([...store.objects.keys()]).toEqual([...foreign, ...old.slice(1), "consul-1700000001000000000.snap"]);
  expect([world.reportCount, world.agent.entries.size, world.checks.size]).toEqual([1, 0, 0]);
});

test("all snapshots survive rotation when the clock went back", async () => {
  const store = storeWith(["consul-1800000000000000000.snap", "consul-1900000000000000000.snap"]);
  await new World().start("a", [store], once).ended;
  expect([...store.objects.keys()]).toEqual([
    "consul-1800000000000000000.snap",
    "consul-1900000000000000000.snap",
    "consul-1700000001000000000.snap",
  ]);
});

test.each([
  ["write", true, 0],
  ["damage", true, 0],
  ["read", true, 1],
  ["none", false, 1],
] as const)(
  "with the fault %s, loadable %p, the backup does not count and nothing rotates",
  async (fault, isLoadable, retainedCount) => {
    const [world, store] = [new World(), storeWith(old)];
    [store.fault, world.isLoadable] = [fault, isLoadable];
    expect(await world.start("a", [store], once).ended).toBe(1);
    expect([...store.objects.keys()].slice(0, 2)).toEqual(old);
    expect([store.objects.size, world.reportCount]).toEqual([2 + retainedCount, 0]);
  },
);

const daemon = { snapshot: { interval: "2m", retain: 0, max_age: "3m" } };

test("only the leader saves, and another instance takes over when it stops", async () => {
  const [world, first, second] = [new World(), new MemoryStore(), new MemoryStore()];
  const a = world.start("a", [first], daemon);
  await world.pass(1_000);
  const b = world.start("b", [second], daemon);
  await world.pass(4.5 * minuteMs);
  expect(world.lines.slice(0, 4)).toEqual([
    "a: Snapshot agent running",
    "a: Waiting to obtain leadership...",
    "a: Obtained leadership",
    "a: Saved snapshot 1700000001000000000",
  ]);
  expect([first.objects.size, second.objects.size, [...world.checks]]).toEqual([
    3,
    0,
    [["a:saving", "passing"]],
  ]);
  expect(await a.stop()).toBe(0);
  expect([second.objects.size, [...world.checks]]).toEqual([1, [["b:saving", "passing"]]]);
  await b.stop();
  expect(world.agent.sessions.size).toBe(0);
});

test("a failing destination is retried alone, costs the lock, and turns the check critical", async () => {
  const [world, good, bad] = [new World(), new MemoryStore(), new MemoryStore()];
  bad.fault = "write";
  const a = world.start("a", [good, bad], daemon);
  await world.pass(minuteMs);
  expect([good.writeCount, bad.writeCount, world.checks.get("a:saving")]).toEqual([1, 4, "warning"]);
  expect(world.lines).toContain("a: Giving up leadership, so that another snapshot agent can try");
  await world.pass(2.5 * minuteMs);
  expect([world.checks.get("a:saving"), world.reportCount]).toEqual(["critical", 0]);
  bad.fault = "none";
  await world.pass(2 * minuteMs);
  expect([world.checks.get("a:saving"), world.reportCount > 0]).toEqual(["passing", true]);
  await a.stop();
});

test("backups resume within a minute after a long outage that ended the sessions", async () => {
  const [world, store] = [new World(), new MemoryStore()];
  const a = world.start("a", [store], daemon);
  await world.pass(1_000);
  world.isDown = true;
  await world.pass(20 * minuteMs);
  for (const id of world.agent.sessions.keys()) world.agent.endSession(id);
  world.isDown = false;
  await world.pass(minuteMs);
  expect([store.objects.size, world.checks.get("a:saving")]).toEqual([2, "passing"]);
  await a.stop();
});

test("a login's token is awaited while it replicates, and replaced when it expires", async () => {
  const [world, store] = [new World(), new MemoryStore()];
  world.unknownTokens.add("token-1");
  const a = world.start("a", [store], { ...daemon, login: { auth_method: "k8s", bearer_token: "jwt" } });
  await world.pass(20_000);
  world.unknownTokens.clear();
  await world.pass(minuteMs);
  expect([world.loginCount, store.objects.size]).toEqual([1, 1]);
  world.unknownTokens.add("token-1");
  await world.pass(1.5 * minuteMs);
  expect(world.lines).not.toContain("a: Lost leadership");
  expect([world.loginCount, store.objects.size]).toEqual([2, 2]);
  await a.stop();
});
