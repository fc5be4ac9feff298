/**
 * TLS overhead: HTTPS on new and keep-alive connections, and agent RPC in plaintext and over TLS.
 *
 *     npx bun bench/tls.ts [--peer PROGRAM] [--seconds N]
 *
 * PROGRAM is an executable that accepts Consul's command line. The executables run one after the other. Needs `wrk`.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { testAuthority, type IssuedFiles } from "../src/runtime/tls/testing/authority.ts";
import { freePortRun } from "../tools/harness/free-ports.ts";
import { startDnsTarget, type ExtraFlags } from "./dns-target.ts";
import { wrk } from "./wrk.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

const path = "/v1/kv/bench/first?raw";
const quiet = ["-hcl", "disable_update_check = true"];

interface Program {
  readonly name: string;
  readonly path: string;
}

interface Certificates {
  readonly caFile: string;
  readonly server: IssuedFiles;
  readonly client: IssuedFiles;
}

/** Request rate and CPU time per request. The latter is less sensitive to other load. */
interface Cost {
  readonly rate: number;
  readonly cpuUs: number;
}

interface Run {
  /** Defaults to the target's URL. */
  readonly url?: string;
  readonly clients: number;
  readonly seconds: number;
  readonly isKept: boolean;
}

/** Runs wrk. Throws if any response is unsuccessful. */
async function measure(
  target: Pick<Target, "url" | "cpuSeconds">,
  { url = target.url, clients, seconds, isKept: isReused }: Run,
): Promise<Cost> {
  const run = { url: url + path, clients, seconds, header: isReused ? undefined : "Connection: close" };
  // Warm-up run.
  await wrk(run);
  const beganSeconds = target.cpuSeconds();
  const { count, rate } = await wrk(run);
  if (count === 0) throw new Error(`${url} does not answer`);
  return { rate, cpuUs: ((target.cpuSeconds() - beganSeconds) * 1e6) / count };
}

async function overHttps(
  { name, path: program }: Program,
  made: Certificates,
  seconds: number,
): Promise<Cost[]> {
  const port = await freePortRun(1);
  const { certFile, keyFile } = made.server;
  const stanza = `tls { https { cert_file = "${certFile}", key_file = "${keyFile}" } }`;
  const target = await startTarget(name, program, {
    extra: [...quiet, `-https-port=${port}`, "-hcl", stanza],
  });
  try {
    const url = `https://127.0.0.1:${port}`;
    return [
      await measure(target, { clients: 32, seconds, isKept: true }),
      await measure(target, { url, clients: 32, seconds, isKept: true }),
      await measure(target, { url, clients: 32, seconds, isKept: false }),
    ];
  } finally {
    await target.stop();
  }
}

/** Loads a client agent, which forwards every request to its server. */
async function betweenAgents(program: Program, flags: ExtraFlags, seconds: number): Promise<Cost[]> {
  const target = await startDnsTarget(program, "client", { useCache: false, extra: flags });
  try {
    const run = (clients: number): Promise<Cost> => measure(target, { clients, seconds, isKept: true });
    return [await run(1), await run(32)];
  } finally {
    await target.stop();
  }
}

function secure({ caFile, server, client }: Certificates): ExtraFlags {
  const stanza = ({ certFile, keyFile }: IssuedFiles, more: string): readonly string[] => [
    ...quiet,
    "-hcl",
    `tls { internal_rpc { ca_file = "${caFile}", cert_file = "${certFile}", key_file = "${keyFile}", verify_outgoing = true, verify_server_hostname = true${more} } }`,
  ];
  return { server: stanza(server, ", verify_incoming = true"), asked: stanza(client, "") };
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { peer: { type: "string" }, seconds: { type: "string", default: "3" } },
  });
  const seconds = Number(values.seconds);
  const programs: Program[] = [
    { name: "proconsul", path: join(import.meta.dirname, "../bin/proconsul") },
    ...(values.peer === undefined ? [] : [{ name: "peer", path: values.peer }]),
  ];
  const folder = mkdtempSync(join(tmpdir(), "proconsul-tls-"));
  try {
    const authority = await testAuthority(folder);
    const server = await authority.issue(["server.dc1.consul"]);
    const made = { caFile: authority.caFile, server, client: await authority.issue(["client.dc1.consul"]) };
    const columns: Cost[][] = [];
    for (const program of programs) {
      columns.push([
        ...(await overHttps(program, made, seconds)),
        ...(await betweenAgents(program, { server: quiet, asked: quiet }, seconds)),
        ...(await betweenAgents(program, secure(made), seconds)),
      ]);
    }
    const rows = [
      "HTTP, kept connections | 32",
      "HTTPS, kept connections | 32",
      "HTTPS, a new connection each | 32",
      "client agent, calls in the clear | 1",
      "client agent, calls in the clear | 32",
      "client agent, calls with TLS | 1",
      "client agent, calls with TLS | 32",
    ];
    const heads = programs.flatMap(({ name }) => [`${name}, 1/s`, `${name}, CPU µs`]);
    console.log(`| KV GET | clients | ${heads.join(" | ")} | ratio of CPU |`);
    console.log(`|---|---|${heads.map(() => "---|").join("")}---|`);
    for (const [at, row] of rows.entries()) {
      const costs = columns.map((column) => column[at] ?? { rate: 0, cpuUs: 0 });
      const [ours, peer] = costs;
      const ratio =
        ours === undefined || peer === undefined ? "" : `${(peer.cpuUs / ours.cpuUs).toFixed(1)}×`;
      const cells = costs.flatMap(({ rate, cpuUs }) => [rate.toFixed(0), cpuUs.toFixed(1)]);
      console.log(`| ${row} | ${cells.join(" | ")} | ${ratio} |`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

await main();
