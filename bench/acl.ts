/**
 * ACL overhead: sends the same requests to an agent without ACLs and to one that evaluates a token's rules.
 *
 *     npx bun bench/acl.ts [--seconds N] [--rounds N]
 *
 * Both agents run concurrently and are loaded alternately. CPU time is less sensitive to other load than request rates
 * are. Reports the median of the rounds. Needs `wrk`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { kvPathMicros } from "./acl-path.ts";
import { dnsLoadGenerator, range } from "./dns-load.ts";
import { median } from "./support/table.ts";
import { wrk } from "./wrk.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

const management = "11111111-1111-1111-1111-111111111111";
const limited = "22222222-2222-2222-2222-222222222222";
/** A large policy: the matching rules are a few among many. */
const rules = [
  'key_prefix "bench/" { policy = "read" }',
  'service_prefix "" { policy = "read" }',
  'node_prefix "" { policy = "read" }',
  ...range(100).map(
    (i) => `key_prefix "app/${i}/" { policy = "write" }\nservice "web-${i}" { policy = "write" }`,
  ),
].join("\n");
const aclFlags = [
  "-hcl",
  `acl { enabled = true, default_policy = "deny", tokens { initial_management = "${management}", default = "${management}" } }`,
];

async function put(url: string, path: string, body: unknown): Promise<void> {
  const response = await fetch(url + path, {
    method: "PUT",
    headers: { "X-Consul-Token": management },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`PUT ${path} answered ${response.status}: ${await response.text()}`);
}

/** Creates a least-privilege token and makes it the default token, so DNS queries use it too. */
async function limit({ url }: Target): Promise<void> {
  await put(url, "/v1/acl/policy", { Name: "bench", Rules: rules });
  await put(url, "/v1/acl/token", { SecretID: limited, Policies: [{ Name: "bench" }] });
  await put(url, "/v1/agent/token/default", { Token: limited });
}

interface Cost {
  readonly rate: number;
  readonly cpuMicros: number;
}

async function costOf(target: Target, seconds: number, load: () => number | Promise<number>): Promise<Cost> {
  const before = target.cpuSeconds();
  const rate = await load();
  return { rate, cpuMicros: ((target.cpuSeconds() - before) * 1e6) / (rate * seconds) };
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { seconds: { type: "string", default: "2" }, rounds: { type: "string", default: "5" } },
  });
  const seconds = Number(values.seconds);
  const program = join(import.meta.dirname, "../bin/proconsul");
  const path = (await kvPathMicros(rules, Number(values.rounds))).map((one) => median(one).toFixed(2));
  console.log(`KV GET in the process, without sockets: ${path[0]} µs without ACLs, ${path[1]} µs with them`);
  const ask = dnsLoadGenerator();
  const folder = mkdtempSync(join(tmpdir(), "proconsul-acl-"));
  const targets: Target[] = [];
  try {
    targets.push(await startTarget("without", program));
    const guarded = await startTarget("with", program, { extra: aclFlags });
    targets.push(guarded);
    for (const { url } of targets) {
      for (const i of range(10)) {
        const Service = { Service: "ten", Port: 8000 + i };
        await put(url, "/v1/catalog/register", { Node: `bench-${i}`, Address: `10.0.0.${i}`, Service });
      }
    }
    await limit(guarded);
    const question = { name: "A, 10 instances", type: "A", names: ["ten.service.consul"] } as const;
    const header = `X-Consul-Token: ${limited}`;
    const loads = {
      "KV GET, 32 clients": async ({ url }: Target) =>
        (await wrk({ url: `${url}/v1/kv/bench/first`, clients: 32, seconds, header })).rate,
      "DNS, A, 10 instances": (target: Target) => ask(question, { port: target.dnsPort, seconds, folder }),
    };
    console.log(
      "| request | without ACLs, 1/s | CPU µs | with ACLs, 1/s | CPU µs | keeps of its rate | of its CPU |",
    );
    console.log("|---|---|---|---|---|---|---|");
    for (const [name, load] of Object.entries(loads)) {
      const rounds: Cost[][] = [];
      for (const count of range(Number(values.rounds) + 1)) {
        const round: Cost[] = [];
        // Alternates the order, since the first target pays for the host's earlier work.
        for (const at of count % 2 === 0 ? [0, 1] : [1, 0]) {
          const target = targets[at];
          if (target !== undefined) round[at] = await costOf(target, seconds, () => load(target));
        }
        rounds.push(round);
      }
      // Discards the first round (JIT warm-up).
      const counted = rounds.slice(1);
      const cost = (at: number, what: keyof Cost): number =>
        median(counted.map((round) => round[at]?.[what] ?? 0));
      const share = (one: number, other: number): string => `${((100 * one) / other).toFixed(0)} %`;
      const cells = [0, 1].flatMap((at) => [cost(at, "rate").toFixed(0), cost(at, "cpuMicros").toFixed(1)]);
      const rate = share(cost(1, "rate"), cost(0, "rate"));
      const cpu = share(cost(0, "cpuMicros"), cost(1, "cpuMicros"));
      console.log(`| ${name} | ${[...cells, rate, cpu].join(" | ")} |`);
    }
  } finally {
    rmSync(folder, { recursive: true });
    for (const target of targets) await target.stop();
  }
}

await main();
