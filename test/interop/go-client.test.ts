/** Runs HashiCorp's unmodified Go client against a dev agent and against a cluster's client agent. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { Cluster, runCommand, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { haveGoProgram } from "../../tools/harness/needs.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { Consul } from "../../src/sdk/client.ts";

const folder = mkdtempSync(join(tmpdir(), "go-client-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const program = join(folder, "go-client");
const isBuilt = haveGoProgram("the Go client", {
  cwd: join(import.meta.dirname, "../../interop/go-client"),
  program,
  argv: ["."],
});

async function run(httpUrl: string, ...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await runCommand(program, args, {
    CONSUL_HTTP_ADDR: httpUrl,
    CONSUL_HTTP_SSL_VERIFY: "false",
  });
  return stdout.trim() + stderr;
}

describe.skipIf(!isBuilt)("keys, transactions, a TTL service, watches and locks", () => {
  let cluster: Cluster;
  const agents = new Map<string, ClusterAgent>();
  beforeAll(async () => {
    cluster = new Cluster(loopbackNetwork(2));
    const start = (name: string, host: number, ...args: readonly string[]): void =>
      void agents.set(name, cluster.start({ name, host, args }));
    start("server", 1, "-server", "-bootstrap-expect=1");
    start("client", 2, `-retry-join=${cluster.network.address(1)}`, "-retry-interval=1s");
    const leader = async (): Promise<string> => (await agents.get("client")?.json("/v1/status/leader")) ?? "";
    await until("a leader", async () => (await leader()) !== "");
  }, 180_000);
  afterAll(() => cluster[Symbol.asyncDispose]());

  test.each(["server", "client"])(
    "on a %s",
    async (name) => {
      expect(await run(agents.get(name)?.url ?? "")).toBe("PASS");
    },
    180_000,
  );
});

test.skipIf(!isBuilt)(
  "ACL bootstrap, policies, roles and tokens",
  async () => {
    const settings = join(folder, "acl.json");
    writeFileSync(settings, JSON.stringify({ acl: { enabled: true, default_policy: "deny" } }));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${settings}`] });
    expect(await run(agent.httpUrl, "rights")).toBe("PASS");
  },
  180_000,
);

test.skipIf(!isBuilt)(
  "over HTTPS with the default limits: 2,000 blocking queries, and all other calls",
  async () => {
    await using agent = await startAgent(undefined, { https: "open", extra: ["-log-level=warn"] });
    const url = `https://127.0.0.1:${agent.httpsPort}`;
    expect(await run(url, "watchers"), agent.output().slice(-1_000)).toBe("PASS");
    expect(await run(url)).toBe("PASS");
  },
  180_000,
);

/** A process that acquires a lock through an agent and prints the lock's state. */
class Holder implements Disposable {
  readonly #child;
  #output = "";

  constructor(agent: Pick<ClusterAgent, "url">, key: string) {
    const env = { ...process.env, CONSUL_HTTP_ADDR: agent.url };
    this.#child = spawn(program, ["hold", key], { env, stdio: ["pipe", "pipe", "inherit"] });
    this.#child.stdout.setEncoding("utf8").on("data", (piece: string) => (this.#output += piece));
  }

  get output(): string {
    return this.#output;
  }

  has(word: "held" | "lost" | "still held"): boolean {
    return new RegExp(`^${word} `, "m").test(this.#output);
  }

  /** Asks the process to confirm the lock. It prints "still held". */
  send(): void {
    this.#child.stdin.write("?\n");
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

test.skipIf(!isBuilt)(
  "a lock survives the loss of the leader, but not of the holder's agent",
  async () => {
    await using cluster = new Cluster(loopbackNetwork(4));
    const settings = join(cluster.folder, "settings.json");
    writeFileSync(
      settings,
      JSON.stringify({
        performance: { raft_multiplier: 2 },
        // Detects a failed node within seconds, but not one that stalls on a busy host: that would end its session.
        gossip_lan: { probe_interval: "1s", probe_timeout: "500ms", suspicion_mult: 6 },
        retry_interval: "1s",
      }),
    );
    const start = (name: string, host: number, ...args: readonly string[]): ClusterAgent => {
      const join = `-retry-join=${cluster.network.address(1)}`;
      return cluster.start({ name, host, args: [join, `-config-file=${settings}`, ...args] });
    };
    const servers = [1, 2, 3].map((host) => start(`s${host}`, host, "-server", "-bootstrap-expect=3"));
    const client = start("client", 4);
    // A session needs its node's `serfHealth` check, which the leader may add after the node has registered itself.
    const checks = (): Promise<unknown[]> => client.json("/v1/health/state/passing");
    await until("all are registered", async () => (await checks()).length === 4);
    const before = await client.json<string>("/v1/status/leader");
    const leader = servers.find(({ address }) => before === `${address}:8300`);
    const second = servers.find((server) => server !== leader) ?? client;

    using holder = new Holder(client, "lock");
    await until("the lock is held", () => holder.has("held"), { explain: () => holder.output });
    using contender = new Holder(second, "lock");
    const sessions = async (): Promise<number> => (await second.json<unknown[]>("/v1/session/list")).length;
    await until("the next one waits for it", async () => (await sessions()) === 2, {
      explain: () => [holder.output, contender.output, second.output()].join("\n"),
    });
    await leader?.end("SIGKILL");
    const leaderOf = (): Promise<string> => second.json<string>("/v1/status/leader");
    await until("another leads", async () => ![before, ""].includes(await leaderOf()));
    // A successful write confirms the new leader.
    await until(
      "a write",
      async () => (await second.send("/v1/kv/a", { method: "PUT", body: "1" })).text === "true",
    );
    holder.send();
    await until("the holder answers", () => holder.has("still held"));
    expect([holder.has("lost"), contender.has("held")]).toEqual([false, false]);

    const killedMs = performance.now();
    await client.end("SIGKILL");
    await until("the holder knows", () => holder.has("lost"));
    await until("the next one has it", () => contender.has("held"));
    // The session's lock delay must have passed.
    expect(performance.now() - killedMs).toBeGreaterThanOrEqual(2_000);
  },
  180_000,
);

test.skipIf(!isBuilt)(
  "shares a lock with queued readers and writers",
  async () => {
    await using agent = await startAgent();
    const consul = new Consul(agent.httpUrl);
    // A session needs this check, which the leader adds just after its election.
    await new ApiCaller(agent).until("GET health/state/passing", /serfHealth/u);
    const key = "mixed";
    const reader = await consul.lock(key, { shared: true });
    using holder = new Holder({ url: agent.httpUrl }, key);
    await until("the Go client contends", async () => (await consul.get("/v1/session/list")).length === 2);
    const isQueued = async () => (await consul.get("/v1/locks/{key}", { key }))[0]?.Waiters?.length === 1;
    const writing = consul.withLock(key, () => holder.output);
    await until("a writer waits", isQueued);
    await reader.release();
    expect(await writing).toBe("");
    await until("the Go client holds the lock", () => holder.has("held"), { explain: () => holder.output });
    const next = consul.lock(key);
    await until("a writer waits behind it", isQueued);
    await consul.put("/v1/session/destroy/{id}", { id: (await consul.kv.entry(key))?.session ?? "" });
    await until("the Go client knows", () => holder.has("lost"));
    await (await next).release();
  },
  180_000,
);
