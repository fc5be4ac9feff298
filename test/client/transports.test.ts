/** Runs the client's bundle over each transport, against an agent and an nginx with their default limits. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "../../src/runtime/testing/until.ts";
import { Consul } from "../../src/sdk/consul.ts";
import { freePortRun } from "../../src/sdk/free-ports.ts";
import { writeSdk } from "../../tools/harness/built-sdk.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { httpsCertificates } from "../../tools/harness/http2-proxy.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";

const slowMs = 180_000;
const run = promisify(execFile);
const hasNginx = haveProgram("nginx");
const folder = mkdtempSync(join(tmpdir(), "transports-"));
const socket = `unix://${folder}/http.sock`;
let agent: AgentProcess;
let nginx: ChildProcess | undefined;
let proxy: string;

async function startNginx(): Promise<void> {
  proxy = `127.0.0.1:${await freePortRun(1)}`;
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${name};`,
  );
  writeFileSync(
    join(folder, "nginx.conf"),
    `daemon off; master_process off; pid pid; events {}
    http { access_log off; ${paths.join(" ")} server { listen ${proxy}; location / { proxy_pass ${agent.httpUrl}; } } }`,
  );
  nginx = spawn("nginx", ["-p", folder, "-c", "nginx.conf", "-e", "stderr"], { stdio: "ignore" });
  await until("nginx", () =>
    fetch(`http://${proxy}/v1/status/leader`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
}

beforeAll(async () => {
  const extra = [
    "-log-level=error",
    `-encrypt=${btoa("k".repeat(32))}`,
    `-hcl=addresses { http = "127.0.0.1 ${socket}" }`,
  ];
  [agent] = await Promise.all([
    startAgent(undefined, { https: "open", extra }),
    writeSdk(join(folder, "sdk")),
  ]);
  if (hasNginx) await startNginx();
}, slowMs);

afterAll(async () => {
  nginx?.kill("SIGKILL");
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const transports = {
  plain: () => ({ address: agent.httpUrl }),
  tls: () => ({
    address: `https://127.0.0.1:${agent.httpsPort}`,
    tls: { ca: httpsCertificates().authority.cert, serverName: "localhost" },
  }),
  unix: () => ({ address: socket }),
  ...(hasNginx ? { nginx: () => ({ address: proxy }) } : {}),
};

describe.each([
  ["node", "node"],
  ["bun", process.execPath],
])("%s", (name, runtime) => {
  test(
    "keeps connections, sends a write once, and yields to a modified fetch",
    async () => {
      const {
        authority,
        leaf: { cert, key },
      } = httpsCertificates();
      const env = { PATH: process.env["PATH"], NODE_EXTRA_CA_CERTS: join(folder, "extra-ca.pem") };
      writeFileSync(env.NODE_EXTRA_CA_CERTS, authority.cert);
      const given = JSON.stringify({ bundle: join(folder, "sdk/client.js"), pair: { cert, key } });
      const script = join(import.meta.dirname, "kept-connections.mjs");
      expect((await run(runtime, [script, given], { env, timeout: slowMs })).stdout).toBe("ok\n");
    },
    slowMs,
  );

  test(
    "idle connections do not keep the process alive",
    async () => {
      const script = join(folder, "idle.mjs");
      const clients = Object.values(transports).map((options) => options());
      // With both clocks stopped, no connection expires.
      writeFileSync(
        script,
        `import { Consul } from "./sdk/client.js";
      Date.now = performance.now = () => 1;
      for (const options of ${JSON.stringify(clients)}) await new Consul(options).kv.put("idle", "");
      console.log("ok");`,
      );
      expect((await run(runtime, [script], { timeout: slowMs / 3 })).stdout).toBe("ok\n");
    },
    slowMs,
  );

  test.each(Object.entries(transports))(
    "%s",
    async (transport, options) => {
      const given = {
        bundle: join(folder, "sdk/client.js"),
        options: options(),
        // Exceeds the agent's limit once per runtime, and otherwise a small budget.
        isFullSize: transport === (name === "node" ? "plain" : "tls"),
        prefix: `${name}-${transport}`,
      };
      const { stdout } = await run(
        runtime,
        [join(import.meta.dirname, "scenario.mjs"), JSON.stringify(given)],
        { timeout: slowMs },
      );
      expect(stdout.trim()).toBe(
        '["blaß",null,"NOT_FOUND","watched blaß","watched red","put","ready",true,true,"TimeoutError",1,80]',
      );
    },
    slowMs,
  );
});

test(
  "writes of the client and the CLI apply once behind a proxy that repeats them",
  async () => {
    using repeater = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: async (request) => {
        const { pathname, search } = new URL(request.url);
        const init = request.method === "PUT" ? { method: "PUT", body: await request.text() } : {};
        const pass = () => fetch(agent.httpUrl + pathname + search, init);
        await (await pass()).text();
        return pass();
      },
    });
    const consul = new Consul(repeater.url.origin);
    const flag = `-http-addr=${repeater.url.host}`;
    await Promise.all([
      consul.counter("n").add(),
      consul.put("/v1/kv/{key}", { key: "n", add: 1 }),
      consul.txn([{ verb: "add", key: "n", delta: 1 }]),
      run(program, ["kv", "add", flag, "n"]),
      consul.queue("q").push(1),
      consul.kv.sequence("q/", "1"),
      run(program, ["queue", "push", flag, "q", "1"]),
    ]);
    expect([await consul.kv.get("n"), (await consul.kv.keys("q/")).length]).toEqual(["4", 3]);
    expect(await consul.kv.json<number>().update("n", (n = 0) => n + 1)).toBe(5);
    const { succeeded } = await consul.txn({
      when: [{ verb: "check-not-exists", key: "once" }],
      success: [{ verb: "set", key: "once", value: "x" }],
    });
    expect(succeeded).toBe(true);
    await (await consul.queue("q").claim()).ack();
    expect(await consul.kv.keys("q/")).toHaveLength(2);
    await run(program, ["kv", "add", flag, "-idempotency-key=a b", "n"]);
    const init = { method: "PUT", headers: { "Idempotency-Key": "a b" } };
    expect(await (await fetch(`${agent.httpUrl}/v1/kv/n?add=1`, init)).json()).toBe(6);
  },
  slowMs,
);

for (const [name, runtime, ...args] of [
  ["node", "node"],
  ["bun", process.execPath],
  ["deno", "deno", "run", "--quiet", "--allow-read", "--allow-env", "--allow-sys", "--allow-net=127.0.0.1"],
] as const)
  test.skipIf(name === "deno" && !haveProgram("deno", ["--version"]))(
    `${name} sends a write once while https.request is patched`,
    async () => {
      const { cert, key } = httpsCertificates().leaf;
      const script = join(folder, "patched.mjs");
      writeFileSync(
        script,
        `import https from "node:https";
        import { Consul } from "./sdk/client.js";
        https.request = new Proxy(https.request, {});
        let count = 0;
        const server = https.createServer(${JSON.stringify({ cert, key })}, ({ url, socket }, response) =>
          url.includes("lost") ? ((count += 1), socket.destroy()) : response.end("true"));
        await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
        const { kv } = new Consul({ address: "https://127.0.0.1:" + server.address().port, tls: { verify: false } });
        for (const key of ["a", "b"]) await kv.put(key, "1");
        await kv.put("lost", "1").catch(({ code }) => console.log(code + " " + count));
        process.exit();`,
      );
      expect((await run(runtime, [...args, script], { timeout: slowMs })).stdout).toBe("ECONNRESET 1\n");
    },
    slowMs,
  );
