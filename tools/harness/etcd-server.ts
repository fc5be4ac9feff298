/** Real etcd members in child processes. `PROCONSUL_TEST_ETCD` names another executable than the one in the path. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "./free-ports.ts";
import { runCommand } from "./cluster.ts";
import type { TestNetwork } from "./test-network.ts";

export const etcdProgram = process.env["PROCONSUL_TEST_ETCD"] ?? "etcd";

export interface EtcdOptions {
  /** Default: `etcdProgram`. */
  readonly program?: string;
  readonly count?: number;
  /** Flags of every member. */
  readonly args?: readonly string[];
  /** Serves TLS. `args` must name the certificate, and `etcdctlArgs` what a client needs. */
  readonly isSecure?: boolean;
  readonly etcdctlArgs?: readonly string[];
  /** Hosts of the members. Default: free ports of 127.0.0.1. */
  readonly placement?: { readonly network: TestNetwork; readonly firstHost: number };
}

interface MemberAddress {
  readonly url: string;
  readonly peerUrl: string;
  readonly wrap: (argv: readonly [string, ...string[]]) => readonly [string, ...string[]];
}

export class EtcdMember {
  readonly url: string;
  readonly dataDir: string;
  output = "";
  readonly #argv: readonly [string, ...string[]];
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> = Promise.resolve();

  constructor(
    { url, peerUrl, wrap }: MemberAddress,
    dataDir: string,
    command: readonly [string, ...string[]],
  ) {
    const [program, ...args] = command;
    this.url = url;
    this.dataDir = dataDir;
    const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
    const peerUrls = [`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    this.#argv = wrap([program, `--data-dir=${dataDir}`, ...urls, ...peerUrls, ...args]);
  }

  /** `args` override the cluster's flags. */
  start(args: readonly string[] = []): void {
    const [command, ...rest] = this.#argv;
    const child = spawn(command, [...rest, ...args], { stdio: ["ignore", "ignore", "pipe"] });
    child.stderr.setEncoding("utf8").on("data", (piece: string) => (this.output += piece));
    this.#exited = new Promise((resolve) => child.once("exit", resolve).once("error", resolve));
    this.#child = child;
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#exited;
  }
}

/** Disposing kills the members and removes their data. */
export class EtcdCluster implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "etcd-"));
  readonly members: readonly EtcdMember[];
  readonly #options: EtcdOptions;

  constructor(memberAddresses: readonly MemberAddress[], options: EtcdOptions) {
    this.#options = options;
    const peers = memberAddresses.map(({ peerUrl }, at) => `e${at}=${peerUrl}`).join(",");
    // Short elections lower etcd's minimum lease, and its time to start.
    const shared = [`--initial-cluster=${peers}`, "--heartbeat-interval=50", "--election-timeout=500"];
    this.members = memberAddresses.map(
      (location, at) =>
        new EtcdMember(location, join(this.folder, `e${at}`), [
          options.program ?? etcdProgram,
          `--name=e${at}`,
          ...shared,
          ...(options.args ?? []),
        ]),
    );
  }

  /** Returns the members' version, such as `3.7.1`. */
  async version(): Promise<string> {
    const response = await fetch(`${this.endpoints[0]}/version`);
    return ((await response.json()) as { readonly etcdserver: string }).etcdserver;
  }

  get endpoints(): readonly string[] {
    return this.members.map(({ url }) => url);
  }

  /** Runs `etcdctl` and returns its output. Throws if it fails. */
  async ctl(...words: readonly string[]): Promise<string> {
    const flags = [`--endpoints=${this.endpoints.join(",")}`, ...(this.#options.etcdctlArgs ?? [])];
    const { code, stdout, stderr } = await runCommand("etcdctl", [...flags, ...words], { ETCDCTL_API: "3" });
    if (code !== 0) throw new Error(`etcdctl ${words.join(" ")}: ${stderr}`);
    return stdout;
  }

  /** Starts etcd's gRPC proxy in front of the members. */
  async startProxy(): Promise<Disposable & { readonly endpoints: readonly string[] }> {
    const address = `127.0.0.1:${await freePortRun(1)}`;
    const flags = [`--endpoints=${this.endpoints.join(",")}`, `--data-dir=${join(this.folder, "proxy")}`];
    const addresses = [`--listen-addr=${address}`, `--advertise-client-url=${address}`];
    const child = spawn(
      this.#options.program ?? etcdProgram,
      ["grpc-proxy", "start", ...flags, ...addresses],
      { stdio: "ignore" },
    );
    return { endpoints: [`http://${address}`], [Symbol.dispose]: () => void child.kill("SIGKILL") };
  }

  async keys(prefix: string): Promise<readonly string[]> {
    return (await this.ctl("get", "--prefix", "--keys-only", prefix)).split("\n").filter(Boolean);
  }

  /** Discards all history. */
  async compact(): Promise<void> {
    const { header } = JSON.parse(await this.ctl("get", "-w", "json", "none")) as {
      header: { revision: number };
    };
    await this.ctl("compact", "--physical", String(header.revision));
  }

  async ready(): Promise<void> {
    const explain = (): string => this.members.map(({ output }) => output.slice(-2_000)).join("\n");
    await until("etcd serves reads", () => this.ctl("get", "none"), { explain });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** Starts a cluster and waits until it serves reads. */
export async function startEtcd(options: EtcdOptions = {}): Promise<EtcdCluster> {
  const { count = 1, placement, isSecure = false } = options;
  const firstPort = placement === undefined ? await freePortRun(2 * count) : 2_379;
  const memberAddresses = Array.from({ length: count }, (_, at): MemberAddress => {
    const host = (placement?.firstHost ?? 0) + at;
    const address = placement?.network.address(host) ?? "127.0.0.1";
    const port = placement === undefined ? firstPort + 2 * at : firstPort;
    return {
      url: `${isSecure ? "https" : "http"}://${address}:${port}`,
      peerUrl: `http://${address}:${port + 1}`,
      wrap: (argv) => placement?.network.on(host, argv) ?? argv,
    };
  });
  const cluster = new EtcdCluster(memberAddresses, options);
  for (const member of cluster.members) member.start();
  try {
    await cluster.ready();
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
  return cluster;
}
