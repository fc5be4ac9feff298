/**
 * Counts the instructions that a request costs on a client agent's and a server's main thread, with callgrind:
 *
 *     bun bench/instructions.ts [--program PROGRAM] [--only PATTERN]
 *
 * The JIT is off, so the counts compare builds and do not predict a rate. They exclude the kernel. Needs `valgrind` and
 * an executable from `npm run build`.
 */
import { execFile } from "node:child_process";
import { randomInt, randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs, promisify } from "node:util";
import { until } from "./cluster-kit.ts";
import { forEachConcurrently, HttpClient } from "./support/http-client.ts";
import { printHead, printRow } from "./support/table.ts";
import { LaunchedAgent } from "../tools/harness/launch.ts";

const warmUpCount = 128;
const measuredCount = 320;
const instanceCount = 10;

const text = { type: "string" } as const;
const { values: options } = parseArgs({ options: { program: text, only: text } });
const program = resolve(options.program ?? join(import.meta.dirname, "../dist/proconsul"));
const network = `127.${randomInt(10, 210)}.${randomInt(250)}`;
const [root, token] = [randomUUID(), randomUUID()];

await using stack = new AsyncDisposableStack();
const folder = stack.adopt(mkdtempSync(join(tmpdir(), "proconsul-bench-")), (path) =>
  rmSync(path, { recursive: true, force: true, maxRetries: 5 }),
);

/** Returns the process ID. */
function startAgent(host: number, flags: readonly string[]): number {
  const callgrind = ["--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--fair-sched=yes"];
  const settings = `node_name = "n${host}", bind_addr = "${network}.${host}", client_addr = "${network}.${host}"
    data_dir = "n${host}", retry_interval = "1s", http_config { threads = 0 }, gossip_lan { probe_interval = "10m" }
    acl { enabled = true, default_policy = "deny", tokens { agent = "${root}", initial_management = "${root}" } }`;
  // The interpreter's counts do not depend on how far the compiler threads have come.
  const env = { BUN_JSC_useBaselineJIT: "0", BUN_JSC_useDFGJIT: "0" };
  const argv = ["valgrind", ...callgrind, program, "agent", `-hcl=${settings}`, ...flags];
  return stack.use(new LaunchedAgent(argv, { cwd: folder, env, output: "discard" })).pid;
}

const pids = [startAgent(2, [`-retry-join=${network}.1`]), startAgent(1, ["-server", "-bootstrap"])];
const operator = stack.use(new HttpClient(`http://${network}.1:8500`, { "X-Consul-Token": root }));
const client = stack.use(
  new HttpClient(`http://${network}.2:8500`, { "X-Consul-Token": token, "Accept-Encoding": "gzip" }),
);

const Rules = ["key", "service", "node"].map((kind) => `${kind}_prefix "" { policy = "write" }`).join("\n");
await until("a leader", () => operator.put("/v1/acl/policy", { Name: "app", Rules }));
await operator.put("/v1/acl/token", { SecretID: token, Policies: [{ Name: "app" }] });
await until("the client agent", () => client.put("/v1/kv/key", 0));
// Equal replies in a row would be decoded once.
const services = ["a", "b", "c", "d"];
for (const Service of services) {
  for (let at = 0; at < instanceCount; at += 1) {
    const Check = { Name: Service, ServiceID: Service, Status: "passing" };
    await operator.put("/v1/catalog/register", {
      Node: `x${at}`,
      Address: `198.18.0.${at + 1}`,
      Service: { Service, Port: 80 },
      Check,
    });
  }
}

/** `n` differs for each request, so that no agent repeats a response. */
const loads: Readonly<Record<string, (n: number) => Promise<unknown>>> = {
  "KV GET": (n) => client.get(`/v1/kv/key?n=${n}`),
  "health of 10 instances": (n) =>
    client.get(`/v1/health/service/${services[n % services.length]}?passing&n=${n}`),
  "KV PUT": (n) => client.put(`/v1/kv/${n % 1_000}`, n),
};

function control(...command: readonly string[]): Promise<unknown> {
  const ask = (pid: number): Promise<unknown> => promisify(execFile)("vgdb", [`--pid=${pid}`, ...command]);
  return Promise.all(pids.map(ask));
}

printHead(["instructions per request", "client agent", "server"]);
let [requestCount, dumpCount] = [0, 0];
for (const [name, send] of Object.entries(loads)) {
  if (!new RegExp(options.only ?? "", "u").test(name)) continue;
  const run = (count: number): Promise<void> =>
    forEachConcurrently({ count, concurrency: 32 }, () => send(requestCount++));
  await run(warmUpCount);
  await control("instrumentation", "on");
  await run(measuredCount);
  await control("dump");
  await control("instrumentation", "off");
  dumpCount += 1;
  const counts = pids.map((pid) => {
    const dump = readFileSync(join(folder, `callgrind.out.${pid}.${dumpCount}-01`), "utf8");
    return Math.round(Number(/^totals: (\d+)/mu.exec(dump)?.[1]) / measuredCount);
  });
  printRow([name, ...counts.map(String)]);
}
