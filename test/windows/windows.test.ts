/** Runs `proconsul.exe` under Wine, as the CLI and as a client agent of a Linux server. The tests run in order. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { buildForWindows, haveWine, Wine, type WindowsProcess } from "./wine.ts";

const slowMs = 300_000;
const gossipKey = "-encrypt=pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";
const program = "W:\\proconsul.exe";

const started = new AsyncDisposableStack();
let wine: Wine;
let server: AgentProcess;
let client: WindowsProcess;
/** HTTP port of the client. DNS and gossip follow. */
let port = 0;

const url = (path: string): string => `http://127.0.0.1:${port}${path}`;
const read = (name: string): string => readFileSync(join(wine.folder, name), "utf8");
const eventually: typeof until = (what, condition) =>
  until(what, condition, { timeoutMs: 30_000, explain: () => client.output() });

function write(name: string, ...lines: readonly string[]): void {
  mkdirSync(dirname(join(wine.folder, name)), { recursive: true });
  writeFileSync(join(wine.folder, name), lines.join("\r\n"));
}

async function run(...argv: readonly string[]): Promise<{ code: number | null; output: string }> {
  const child = wine.start(argv, { CONSUL_HTTP_ADDR: `127.0.0.1:${port}` });
  return { code: await child.exited, output: child.output() };
}

async function cli(...words: readonly string[]): Promise<string> {
  const { code, output } = await run(program, ...words);
  expect(code, output).toBe(0);
  return output;
}

async function put(path: string, body: unknown): Promise<void> {
  const response = await fetch(url(path), { method: "PUT", body: JSON.stringify(body) });
  expect(response.status, await response.text()).toBe(200);
}

async function json<T>(target: string): Promise<T> {
  return (await (await fetch(target)).json()) as T;
}

/** Registers a check at the client, and returns its first result in the server's catalog. */
async function resultOf(id: string, check: object): Promise<string> {
  await put("/v1/agent/check/register", { Name: id, Interval: "1s", ...check });
  type Check = Readonly<Record<"CheckID" | "Status" | "Output", string>>;
  const { Status, Output } = await eventually(`a result of ${id}`, async () =>
    (await json<Check[]>(`${server.httpUrl}/v1/health/node/win`)).find(
      (one) => one.CheckID === id && one.Output !== "",
    ),
  );
  await put(`/v1/agent/check/deregister/${id}`, {});
  return `${Status}: ${Output.trim()}`;
}

async function memberStatus(): Promise<number | undefined> {
  const members = await json<{ Name: string; Status: number }[]>(`${server.httpUrl}/v1/agent/members`);
  return members.find(({ Name }) => Name === "win")?.Status;
}

function agentArguments(): readonly string[] {
  const ports = ["http", "dns", "serf-lan"].map((name, at) => `-${name}-port=${port + at}`);
  const files = ["-data-dir=W:\\agent data", "-config-dir=W:\\conf.d", "-log-file=W:\\logs\\"];
  const serverGossip = `-retry-join=127.0.0.1:${server.dnsPort + 2}`;
  return ["agent", "-node=win", "-bind=127.0.0.1", gossipKey, serverGossip, ...ports, ...files];
}

async function startClient(): Promise<void> {
  client = wine.start([program, ...agentArguments()]);
  await eventually(
    "the client to reach the server",
    async () => (await fetch(url("/v1/kv/?keys"))).status < 500,
  );
}

describe.skipIf(!haveWine())("under Wine", () => {
  beforeAll(async () => {
    wine = started.use(new Wine());
    const booted = wine.boot();
    await buildForWindows(wine.folder);
    await booted;
    // The default gossip timing of `-dev` would declare a busy client dead.
    const timing = '-hcl=gossip_lan { probe_interval = "2s" probe_timeout = "1s" suspicion_mult = 20 }';
    server = started.use(await startAgent(undefined, { extra: [gossipKey, timing] }));
    port = await freePortRun(3);
    const settings = {
      enable_script_checks: true,
      disable_remote_exec: false,
      check_update_interval: "0s",
      log_rotate_bytes: 1_000,
      ui_config: { dir: "W:\\ui" },
      watches: [{ type: "key", key: "watched", handler: 'echo ran> "W:\\watch out.txt"' }],
    };
    write("conf.d/agent.json", JSON.stringify(settings));
    write("ui/index.html", "custom page");
    write("scripts here/check.cmd", "@echo got %1", "@exit /b %2");
    await startClient();
  }, slowMs);

  afterAll(() => started.disposeAsync(), slowMs);

  test("the client joins with encrypted gossip, and the CLI writes through it", async () => {
    expect(await memberStatus()).toBe(1);
    expect(await cli("members")).toMatch(/n1 .* alive +server .*\nwin .* alive +client/u);
    await cli("kv", "put", "greeting", "hello there");
    expect(await (await fetch(`${server.httpUrl}/v1/kv/greeting?raw`)).text()).toBe("hello there");
    const self = await json<{ Stats: { runtime: { os: string } } }>(url("/v1/agent/self"));
    expect(self.Stats.runtime.os).toBe("windows");
  });

  test("DNS answers for a service whose HTTP check passes", async () => {
    const Check = { HTTP: `${server.httpUrl}/v1/status/leader`, Interval: "1s" };
    await put("/v1/agent/service/register", { Name: "web", Address: "127.0.0.9", Port: 8080, Check });
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${port + 1}`]);
    expect(await eventually("an A record", () => resolver.resolve4("web.service.consul"))).toEqual([
      "127.0.0.9",
    ]);
    expect(await resolver.resolveSrv("web.service.consul")).toMatchObject([{ port: 8080 }]);
  });

  test("checks run programs and batch files, connect, and query services", async () => {
    const script = "W:/scripts here/check";
    const cases: readonly (readonly [check: object, result: RegExp])[] = [
      [{ Args: ["cmd", "/c", "echo fine"] }, /^passing: fine$/u],
      [{ Args: [`${script}.cmd`, "a & b", "1"] }, /^warning: got "a & b"$/u],
      [{ Args: [script, "x", "2"] }, /^critical: got x$/u],
      [{ Args: [script, "%PATH%"] }, /^critical: .*cannot contain quotes, %/u],
      [{ Args: ["proconsul", "version"] }, /^critical: .*executable file not found in %PATH%/u],
      [{ TCP: `localhost:${port}` }, /^passing: /u],
      [{ OSService: "PlugPlay" }, /^passing: Service "PlugPlay" is healthy$/u],
      [{ OSService: "Spooler" }, /^critical: service status: stopped/u],
      [{ OSService: "absent" }, /^warning: error accessing service/u],
    ];
    const results = await Promise.all(cases.map(([check], at) => resultOf(`check-${at}`, check)));
    expect(results).toEqual(cases.map(([, result]) => expect.stringMatching(result) as string));
  });

  test("a script's timeout ends its descendants", async () => {
    const isRunning = async (): Promise<boolean> => (await run("tasklist")).output.includes("ping.exe");
    write("hang.cmd", "@start /b ping -n 600 127.0.0.1");
    const check = { Name: "hang", Args: ["W:\\hang.cmd"], Interval: "1s", Timeout: "3s" };
    await put("/v1/agent/check/register", check);
    await eventually("the grandchild", isRunning);
    expect(await resultOf("hang", check)).toStartWith("critical: Timed out (3s)");
    await eventually("the grandchild's end", async () => !(await isRunning()));
  });

  test("watch handlers, lock, queue run and exec run command lines with cmd", async () => {
    await put("/v1/kv/watched", 1);
    await eventually("the handler", () => read("watch out.txt").includes("ran"));
    const locked = await run(
      program,
      "lock",
      "-child-exit-code",
      "job",
      'echo "held %CONSUL_LOCK_HELD%"& exit 3',
    );
    expect(locked.output).toContain('"held true"');
    expect(locked.code).toBe(2);
    await cli("queue", "push", "jobs", "first item");
    expect(await cli("queue", "run", "jobs", "findstr first & echo done 1>&2")).toMatch(
      /first item[^]*done/u,
    );
    expect(await cli("exec", "-node=win", "-wait=5s", "echo on %OS%")).toContain("win: on Windows_NT");
  });

  test("commands read and write paths with backslashes", async () => {
    write("tree/sub/a.txt", "nested");
    await cli("kv", "sync", "tree\\", "synced/");
    expect(await (await fetch(url("/v1/kv/synced/sub/a.txt?raw"))).text()).toBe("nested");
    await cli("snapshot", "save", "tree\\sub\\backup.snap");
    expect(await cli("snapshot", "inspect", "W:\\tree\\sub\\backup.snap")).toContain("KVS");
  });

  test("a reload adds a service, and the log file rotates", async () => {
    write("conf.d/db.hcl", "service {", 'name = "db"', "}");
    await cli("reload");
    expect(await json(url("/v1/agent/services"))).toHaveProperty("db");
    const logs = readdirSync(join(wine.folder, "logs"));
    expect(logs).toContainEqual(expect.stringMatching(/^consul-\d{19}\.log$/u) as string);
  });

  test("a custom UI serves no file outside its directory", async () => {
    expect(await (await fetch(url("/ui/"))).text()).toContain("custom page");
    expect(await (await fetch(url("/ui/..%5Cconf.d%5Cagent.json"))).text()).not.toContain("watches");
  });

  test("servers are refused, and so is a second agent in the data directory", async () => {
    const refusal = { code: 1, output: expect.stringContaining("Windows runs only client agents") as string };
    expect(await run(program, ...agentArguments(), "-server")).toEqual(refusal);
    expect(await run(program, "agent", "-dev")).toEqual(refusal);
    expect(await run(program, "operator", "recover", "inspect", "W:\\agent data")).toEqual(refusal);
    const second = await run(program, ...agentArguments());
    expect(second.output).toMatch(/in use by another agent \(pid \d+\)/u);
    expect(second.code).toBe(1);
  });

  test("after a kill it keeps its ID and services, although another process has its PID", async () => {
    const id = read("agent data/node-id");
    client.signal("SIGKILL");
    await client.exited;
    const [, pid] = /services\.exe +(\d+)/u.exec((await run("tasklist")).output) ?? [];
    expect(pid).toBeDefined();
    writeFileSync(join(wine.folder, "agent data/proconsul.lock"), `${pid}\n\n`);
    await startClient();
    expect(client.output()).toContain(id);
    expect(await json(url("/v1/agent/services"))).toHaveProperty("web");
  });

  test("Ctrl+C leaves the cluster and releases the data directory", async () => {
    client.signal("SIGINT");
    expect(await client.exited, client.output()).toBe(0);
    await eventually("the leave", async () => (await memberStatus()) === 3);
    expect(existsSync(join(wine.folder, "agent data/proconsul.lock"))).toBe(false);
  });
});
