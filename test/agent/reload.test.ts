/** Config reload through `reload`, SIGHUP and `auto_reload_config`. */
import { afterAll, expect, test } from "bun:test";
import * as fc from "fast-check";
import { Resolver } from "node:dns/promises";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { connect, type Socket } from "node:net";
import { createSocket } from "node:dgram";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually } from "../../tools/harness/programs.ts";

const slowMs = 180_000;

const folder = mkdtempSync(join(tmpdir(), "reload-"));
const file = join(folder, "agent.json");
const dataDir = join(folder, "data");
const httpsPort = await freePortRun(1);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

type Tree = Readonly<Record<string, unknown>>;

const first: Tree = {
  ports: { https: httpsPort },
  tls: {
    https: {
      cert_file: join(folder, "a/dc1-server-consul-0.pem"),
      key_file: join(folder, "a/dc1-server-consul-0-key.pem"),
    },
  },
  node_meta: { rack: "1" },
  dns_config: { service_ttl: { "*": "1s" } },
  limits: { http_max_conns_per_client: 100 },
  raft_snapshot_threshold: 100_000,
  telemetry: { prefix_filter: ["-consul.api.http"] },
  service: { name: "web", port: 1, check: { id: "web-ttl", ttl: "1h", status: "passing" } },
};

/** Changes every reloadable setting and one that is not reloadable. */
const second: Tree = {
  ...first,
  tls: {
    https: {
      cert_file: join(folder, "b/dc1-server-consul-0.pem"),
      key_file: join(folder, "b/dc1-server-consul-0-key.pem"),
    },
  },
  log_level: "DEBUG",
  node_meta: { rack: "2", row: "b" },
  discard_check_output: true,
  dns_config: { service_ttl: { "*": "7s" } },
  limits: { http_max_conns_per_client: 3 },
  raft_snapshot_threshold: 5,
  raft_snapshot_interval: "100ms",
  telemetry: { prefix_filter: ["+consul.api.http"] },
  service: { name: "web", port: 2, check: { id: "web-ttl", ttl: "1h", status: "passing" } },
  config_entries: { bootstrap: [{ kind: "service-defaults", name: "web", protocol: "http" }] },
  watches: [{ type: "key", key: "watched", args: ["sh", "-c", `cat >> ${join(folder, "seen")}`] }],
  leave_on_terminate: true,
};

function makeCertificates(name: string): string {
  const cwd = join(folder, name);
  execFileSync("mkdir", ["-p", cwd]);
  execFileSync(program, ["tls", "ca", "create"], { cwd });
  execFileSync(program, ["tls", "cert", "create", "-server"], { cwd });
  return readFileSync(join(cwd, "consul-agent-ca.pem"), "utf8");
}

async function json(agent: AgentProcess, path: string): Promise<unknown> {
  return (await fetch(`${agent.httpUrl}${path}`)).json();
}

/** Returns the HTTPS response body or the error message. */
function overHttps(ca: string): Promise<string> {
  return new Promise((resolve) => {
    get(`https://localhost:${httpsPort}/v1/status/leader`, { ca, agent: false }, (response) =>
      resolve(text(response)),
    ).on("error", (error) => resolve(error.message));
  });
}

/** The TTL of the first record about `name`, in seconds. */
function recordTtl(agent: AgentProcess, name: string): Promise<number> {
  const labels = name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]);
  const question = Buffer.from([0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, 1, 0, 1]);
  const socket = createSocket("udp4");
  return new Promise((resolve) => {
    socket.on("message", (reply) => {
      socket.close();
      // After the question come a name pointer, type and class, then the TTL.
      resolve(reply.readUInt16BE(6) === 0 ? -1 : reply.readUInt32BE(question.length + 6));
    });
    socket.send(question, agent.dnsPort, "127.0.0.1");
  });
}

/** Opens `count` concurrent connections and returns how many are served. */
async function countResponses(agent: AgentProcess, count: number): Promise<number> {
  const { port } = new URL(agent.httpUrl);
  const sockets: Socket[] = [];
  const one = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect(Number(port), "127.0.0.1");
      sockets.push(socket);
      socket.on("data", (data) => resolve(data.includes("200 OK")));
      for (const end of ["close", "error", "end"]) socket.on(end, () => resolve(false));
      socket.write("GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n");
    });
  const responses = await Promise.all(Array.from({ length: count }, one));
  for (const socket of sockets) socket.destroy();
  return responses.filter(Boolean).length;
}

async function put(agent: AgentProcess, path: string, body = ""): Promise<void> {
  expect((await fetch(`${agent.httpUrl}${path}`, { method: "PUT", body })).status).toBe(200);
}

test(
  "every reloadable setting takes effect after a reload",
  async () => {
    const [caA, caB] = [makeCertificates("a"), makeCertificates("b")];
    writeFileSync(file, JSON.stringify(first));
    await using agent = await startAgent(undefined, { dataDir, extra: [`-config-file=${file}`] });
    const node = await eventually(
      () => json(agent, "/v1/catalog/node/n1"),
      (reply) => JSON.stringify(reply).includes("web-ttl") || JSON.stringify(reply).includes('"web"'),
    );
    expect(node).toMatchObject({ Node: { Meta: { rack: "1" } } });
    expect(await overHttps(caA)).toContain("127.0.0.1");
    expect(await recordTtl(agent, "web.service.consul")).toBe(1);
    expect(await countResponses(agent, 6)).toBe(6);
    await put(agent, "/v1/agent/check/update/web-ttl", JSON.stringify({ Status: "passing", Output: "much" }));
    expect(JSON.stringify(await json(agent, "/v1/agent/metrics"))).not.toContain("consul.api.http");

    expect(await json(agent, "/v1/agent/self")).toMatchObject({
      DebugConfig: { HTTPMaxConnsPerClient: 100 },
    });

    writeFileSync(file, JSON.stringify(second));
    execFileSync(program, ["reload", `-http-addr=${agent.httpUrl}`]);
    const waits =
      "The value of 'leave_on_terminate' changed, but takes effect only when the agent is restarted";
    await eventually(
      async () => agent.output(),
      (output) => output.includes(waits),
    );
    expect(await json(agent, "/v1/agent/self")).toMatchObject({
      DebugConfig: {
        Logging: { LogLevel: "DEBUG" },
        HTTPMaxConnsPerClient: 3,
        Telemetry: { AllowedPrefixes: ["consul.api.http"] },
        LeaveOnTerm: false,
      },
    });
    const meta = { rack: "2", row: "b" };
    await eventually(
      () => json(agent, "/v1/catalog/node/n1"),
      (reply) => JSON.stringify(reply).includes('"row":"b"'),
    );
    expect(await json(agent, "/v1/agent/self")).toMatchObject({ Meta: meta });
    await eventually(
      () => json(agent, "/v1/config/service-defaults"),
      (reply) => JSON.stringify(reply).includes('"Protocol":"http"'),
    );
    expect(await json(agent, "/v1/agent/service/web")).toMatchObject({ Port: 2 });
    expect(await overHttps(caA)).not.toContain("127.0.0.1");
    expect(await overHttps(caB)).toContain("127.0.0.1");
    expect(await recordTtl(agent, "web.service.consul")).toBe(7);
    expect(await countResponses(agent, 6)).toBeLessThanOrEqual(3);
    await put(agent, "/v1/agent/check/update/web-ttl", JSON.stringify({ Status: "warning", Output: "much" }));
    expect(await json(agent, "/v1/agent/checks")).toMatchObject({
      "web-ttl": { Status: "warning", Output: "" },
    });
    await eventually(
      () => json(agent, "/v1/agent/metrics"),
      (reply) => JSON.stringify(reply).includes("consul.api.http"),
    );
    await put(agent, "/v1/kv/watched", "new");
    await eventually(
      async () => readdirSync(folder),
      (names) => names.includes("seen"),
    );
    await eventually(
      async () => readdirSync(join(dataDir, "raft/snapshots")),
      (names) => names.length > 0,
    );
    expect(agent.output()).toContain("[DEBUG]");
    await agent.end("SIGKILL");
  },
  slowMs,
);

test(
  "SIGHUP reloads too, and an invalid config changes nothing",
  async () => {
    const path = join(folder, "hup.json");
    writeFileSync(path, JSON.stringify({ service: { name: "one" } }));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${path}`] });
    const services = async (): Promise<readonly string[]> =>
      Object.keys((await json(agent, "/v1/agent/services")) as object);
    expect(await services()).toEqual(["one"]);
    // Valid changes beside an invalid one must not take effect either.
    const valid = {
      log_level: "error",
      limits: { http_max_conns_per_client: 3 },
      watches: [{ type: "nodes", handler: "true" }],
    };
    const bad = [
      [{ ...valid, check: { name: "c", ttl: "1h", service_id: "none" } }, "Failed to register check 'c'"],
      [
        { ...valid, service: { name: "two" }, watches: [{ type: "key" }] },
        "Must specify a single key to watch",
      ],
      [{ service: { name: "two" }, nosuch: 1 }, "invalid config key nosuch"],
    ] as const;
    for (const [config, problem] of bad) {
      writeFileSync(path, JSON.stringify(config));
      process.kill(agent.pid, "SIGHUP");
      await eventually(
        async () => agent.output(),
        (output) => output.includes(problem),
      );
      expect(await services()).toEqual(["one"]);
      expect(await countResponses(agent, 6)).toBe(6);
    }
    expect(agent.output().match(/Caught signal/gu)).toHaveLength(bad.length);
    expect(agent.output()).not.toContain("'handler' field in watches");
    writeFileSync(path, JSON.stringify({ service: { name: "two" } }));
    process.kill(agent.pid, "SIGHUP");
    await eventually(services, (names) => names[0] === "two");
  },
  slowMs,
);

test(
  "reloads neither reorder the log file nor postpone its rotation",
  async () => {
    const logs = join(folder, "logs");
    const path = join(folder, "logged.json");
    // `bootstrap` makes each reload log a warning just before it replaces the log sinks.
    const config = { bootstrap: true, log_file: `${logs}/`, log_rotate_duration: "1s" };
    writeFileSync(path, JSON.stringify(config));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${path}`] });
    const rotated = readdirSync(logs).length;
    for (let count = 0; count < 15; count += 1) {
      await fetch(`${agent.httpUrl}/v1/agent/reload`, { method: "PUT" });
      await Bun.sleep(100);
    }
    expect(readdirSync(logs).length).toBeGreaterThan(rotated);
    await agent.end("SIGTERM");
    const lines = (output: string): readonly string[] =>
      output.match(/^.*(?:bootstrap =|reloaded).*$/gmu) ?? [];
    const names = readdirSync(logs).toSorted();
    const written = names.map((name) => readFileSync(join(logs, name), "utf8")).join("");
    expect(lines(written)).toEqual(lines(agent.output()));
  },
  slowMs,
);

test(
  "log_json and log_file wait for a restart, and a reload fails if the log file cannot be reopened",
  async () => {
    const logs = join(folder, "kept");
    const path = join(folder, "kept.json");
    writeFileSync(path, JSON.stringify({ log_file: join(logs, "a.log") }));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${path}`] });
    const reload = (): Promise<Response> => fetch(`${agent.httpUrl}/v1/agent/reload`, { method: "PUT" });
    writeFileSync(path, JSON.stringify({ log_file: join(logs, "b.log"), log_json: true }));
    expect((await reload()).status).toBe(200);
    const output = await eventually(
      async () => agent.output(),
      (all) => all.includes("Configuration reloaded"),
    );
    expect(output).toContain("agent: Configuration reloaded");
    expect(readdirSync(logs)).toEqual(["a.log"]);
    renameSync(logs, `${logs}.old`);
    writeFileSync(logs, "");
    expect(await (await reload()).text()).toContain("Failed to setup logging");
  },
  slowMs,
);

test(
  "auto_reload_config reloads when a file changes",
  async () => {
    const path = join(folder, "auto.json");
    writeFileSync(path, JSON.stringify({ auto_reload_config: true, service: { name: "one" } }));
    await using agent = await startAgent(undefined, { extra: [`-config-file=${path}`] });
    writeFileSync(path, JSON.stringify({ auto_reload_config: true, service: { name: "two" } }));
    await eventually(
      () => json(agent, "/v1/agent/services"),
      (services) => JSON.stringify(services).includes('"two"'),
    );
    await eventually(
      async () => agent.output(),
      (output) => output.includes("auto-reload: configuration files have changed"),
    );
  },
  slowMs,
);

const some = (fields: Record<string, fc.Arbitrary<unknown>>): fc.Arbitrary<Tree> =>
  fc.record(fields, { requiredKeys: [] });
/** The keys of the listeners. `src/main/reload-equals-start.test.ts` covers checks, watches and tokens. */
const listenerKeys = some({
  enable_debug: fc.boolean(),
  limits: some({ http_max_conns_per_client: fc.constant(20) }),
  ui_config: some({ label: fc.record({ text: fc.constantFrom("a", "b") }) }),
  dns_config: some({
    node_ttl: fc.constantFrom("1s", "2s"),
    service_ttl: some({ "*": fc.constant("3s"), web: fc.constant("4s") }),
    only_passing: fc.boolean(),
    a_record_limit: fc.constantFrom(1, 2),
    use_cache: fc.boolean(),
    soa: some({ refresh: fc.nat(9), min_ttl: fc.nat(9) }),
  }),
});

async function describeListeners(agent: AgentProcess): Promise<unknown> {
  await eventually(
    () => json(agent, "/v1/health/checks/web"),
    (checks) => (checks as unknown[]).length === 3,
  );
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${agent.dnsPort}`]);
  const ttls = async (name: string): Promise<number[]> =>
    (await resolver.resolve4(name, { ttl: true })).map(({ ttl }) => ttl);
  return {
    node: await ttls("n1.node.consul"),
    service: await ttls("web.service.consul"),
    soa: { ...(await resolver.resolveSoa("consul")), serial: 0 },
    debug: (await fetch(`${agent.httpUrl}/debug/pprof/cmdline`)).status,
    ui: await (await fetch(`${agent.httpUrl}/ui/`)).text(),
    isLimited: (await countResponses(agent, 25)) < 25,
  };
}

test(
  "the listeners respond after a reload as after a fresh start",
  async () => {
    const path = join(folder, "drawn.json");
    const services = ["passing", "warning", "warning"].map((status, at) => ({
      id: `web${at}`,
      name: "web",
      address: `192.0.2.${at}`,
      check: { ttl: "1h", status },
    }));
    const write = (keys: Tree): void => writeFileSync(path, JSON.stringify({ ...keys, services }));
    const start = (): Promise<AgentProcess> => startAgent(undefined, { extra: [`-config-file=${path}`] });
    write({});
    await using reloaded = await start();
    const initial = await describeListeners(reloaded);
    const reload = async (keys: Tree): Promise<unknown> => {
      write(keys);
      expect((await fetch(`${reloaded.httpUrl}/v1/agent/reload`, { method: "PUT" })).status).toBe(200);
      return describeListeners(reloaded);
    };
    for (const keys of await fc.sample(listenerKeys, { numRuns: 3 })) {
      const seen = await reload(keys);
      await using fresh = await start();
      expect(seen).toEqual(await describeListeners(fresh));
    }
    expect(await reload({})).toEqual(initial);
  },
  slowMs,
);
