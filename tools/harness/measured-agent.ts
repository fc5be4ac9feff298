/** Starts an agent for a benchmark, waits until it is ready and stops it by pid. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "./free-ports.ts";
import { cpuSecondsOf, memoryMibOf } from "./process-usage.ts";

/** A running agent under measurement. */
export interface Target {
  readonly name: string;
  /** `http://127.0.0.1:PORT`. */
  readonly url: string;
  /** Answers only if `TargetOptions.https` is set. */
  readonly httpsUrl: string;
  readonly dnsPort: number;
  readonly grpcPort: number;
  readonly rpcPort: number;
  readonly wanPort: number;
  /** From exec to the first acknowledged write, in milliseconds. */
  readonly firstWriteMs: number;
  readonly pid: number;
  readonly dataDir: string;
  /** Resident memory in MiB. */
  memoryMib(): number;
  /** CPU seconds used so far. */
  cpuSeconds(): number;
  /** CPU seconds used so far by the main thread, which owns the state. */
  mainThreadSeconds(): number;
  stop(): Promise<void>;
}

const portNames = ["http", "dns", "server", "lan", "wan", "grpc", "grpcTls", "https"] as const;
/** Arguments for one durable server on free ports. */
export const serverArguments =
  "agent -server -bootstrap-expect=1 -node=bench -bind=127.0.0.1 -client=127.0.0.1 -data-dir={dir} " +
  "-http-port={http} -dns-port={dns} -server-port={server} -serf-lan-port={lan} -serf-wan-port={wan} " +
  "-grpc-port={grpc} -grpc-tls-port={grpcTls} " +
  // Disables Consul's update check.
  '-hcl={"disable_update_check":true}';

export interface TargetOptions {
  readonly extra?: readonly string[];
  /** Opens an HTTPS port with this certificate. */
  readonly https?: { readonly certFile: string; readonly keyFile: string };
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Cost of a start, from exec to the first HTTP response. */
export interface Startup {
  readonly wallMs: number;
  /** CPU time of all threads. */
  readonly cpuMs: number;
}

/** Starts `program` with `serverArguments`, waits for its first response and stops it. */
export async function measureStartup(program: string, extra: readonly string[]): Promise<Startup> {
  const { child, url, startedMs, stop } = await launch(program, { extra });
  try {
    await poll(child, async () => (await fetch(`${url}/v1/status/leader`)).ok);
    return { wallMs: performance.now() - startedMs, cpuMs: cpuSecondsOf(child.pid ?? 0) * 1_000 };
  } finally {
    await stop();
  }
}

/** Starts `program` with `serverArguments`. Rejects if it accepts no write within a minute. */
export async function startTarget(
  name: string,
  program: string,
  options: TargetOptions = {},
): Promise<Target> {
  const { child, url, values, dir, startedMs, stop } = await launch(program, options);
  try {
    await poll(child, async () => {
      const response = await fetch(`${url}/v1/kv/bench/first`, { method: "PUT", body: "x" });
      return response.ok && (await response.text()).startsWith("true");
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    name,
    url,
    httpsUrl: `https://127.0.0.1:${values["https"]}`,
    dnsPort: Number(values["dns"]),
    grpcPort: Number(values["grpc"]),
    rpcPort: Number(values["server"]),
    wanPort: Number(values["wan"]),
    firstWriteMs: performance.now() - startedMs,
    pid: child.pid ?? 0,
    dataDir: dir,
    memoryMib: () => memoryMibOf(child.pid ?? 0, "resident"),
    cpuSeconds: () => cpuSecondsOf(child.pid ?? 0),
    mainThreadSeconds: () => Number(proc(child, `task/${child.pid}/schedstat`).split(" ")[0]) / 1e9,
    stop,
  };
}

interface Launched {
  readonly child: ChildProcess;
  readonly url: string;
  /** Values of the placeholders in `serverArguments`. */
  readonly values: Readonly<Record<string, string>>;
  readonly dir: string;
  readonly startedMs: number;
  readonly stop: () => Promise<void>;
}

async function launch(program: string, { extra = [], env = {}, https }: TargetOptions): Promise<Launched> {
  const dir = mkdtempSync(join(tmpdir(), "proconsul-bench-"));
  const firstPort = await freePortRun(portNames.length);
  const values: Record<string, string> = { dir };
  portNames.forEach((port, i) => (values[port] = String(firstPort + i)));
  // A development agent takes the same ports, but keeps no data.
  const template = extra.includes("-dev")
    ? serverArguments.replaceAll(/ -(data-dir|bootstrap-expect)=\S+/gu, "")
    : serverArguments;
  const line = `${program} ${template}`.replace(/\{(\w+)\}/g, (_, key: string) => values[key] ?? "");
  const [command = "", ...args] = line.split(" ");
  if (https !== undefined) {
    const stanza = `tls { https { cert_file = "${https.certFile}", key_file = "${https.keyFile}" } }`;
    args.push(`-https-port=${values["https"]}`, "-hcl", stanza);
  }
  const startedMs = performance.now();
  const child = spawn(command, [...args, ...extra], { stdio: "ignore", env: { ...process.env, ...env } });
  const url = `http://127.0.0.1:${values["http"]}`;
  const stop = async (): Promise<void> => {
    if (child.exitCode === null && child.signalCode === null) {
      const gone = new Promise((resolve) => child.once("exit", resolve));
      child.kill("SIGKILL");
      await gone;
    }
    rmSync(dir, { recursive: true, force: true });
  };
  return { child, url, values, dir, startedMs, stop };
}

function proc(child: ChildProcess, file: string): string {
  return readFileSync(`/proc/${child.pid}/${file}`, "utf8");
}

/** Repeats a request until it succeeds. Rejects after a minute, or if the agent exits. */
async function poll(child: ChildProcess, succeeds: () => Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + 60_000;
  while (performance.now() < deadlineMs) {
    if (child.exitCode !== null) throw new Error(`the agent ended with code ${child.exitCode}`);
    try {
      if (await succeeds()) return;
    } catch {
      // Not listening yet.
    }
    await Bun.sleep(5);
  }
  throw new Error("the agent was not ready within a minute");
}
