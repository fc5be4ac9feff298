/** Runs the commands of each manual page in a separate directory, as a reader would. */
import { setTimeout as pause } from "node:timers/promises";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { freePortRun } from "../../../tools/harness/free-ports.ts";
import { program } from "../../../tools/harness/program.ts";
import { waitForLeader, AgentBaseline } from "./agent-baseline.ts";
import { idPattern, isShown, matchIds, type Step } from "./steps.ts";
import { Terminal, type Outcome, type Running } from "./terminal.ts";

/** Host name used in the manual. */
const hostName = "laptop";
/** Long enough for a busy host: only a wrong page reaches this timeout. */
const outputTimeoutMs = 60_000;
/** Extra delay between retries, since starting a process costs more than a request. */
const pauseMs = 100;
/** Agent ports in the manual. The second and third agent add 10 and 20. */
const agentPorts = {
  "http-port": 8500,
  "dns-port": 8600,
  "server-port": 8300,
  "serf-lan-port": 8301,
  "serf-wan-port": 8302,
  "grpc-port": 8502,
  "grpc-tls-port": 8503,
};
/** Other ports in the manual: HTTPS and example services. */
const otherPorts: readonly number[] = [8501, 8080, 8081, 5432, 6379];
const shownPorts: readonly number[] = [0, 10, 20]
  .flatMap((step) => Object.values(agentPorts).map((port) => port + step))
  .concat(otherPorts);
/** Mesh ports: upstreams, gateways, Envoy admin and sidecars. */
const meshPorts: readonly number[] = [8082, 8083, 8084, 19_000, 19_001, 19_002, 21_000, 21_001, 21_002];

/** The agent that pages share. */
const sharedAgent = "proconsul agent -dev";
const agentPattern = /^(bin\/)?proconsul agent\b(?!.*&$)/su;
/** A page that starts agents in its own terminal. */
const ownAgents = /\bproconsul agent\b.*&( \w+=\$!)?$/msu;
/** Commands that need an agent. */
const clientCommand = /^node |\b(curl|dig|proconsul (?!agent|tls|validate|keygen)\w+)\b/u;
/** Commands that run until Ctrl-C. */
const followingPattern = /^(proconsul (watch|monitor)|curl -N)\b/u;
/** Commands that are safe to retry until their output matches the page. */
const repeatable =
  /^(cat|dig|curl (?!.*(-X|-d|-T))|(bin\/)?proconsul (members|catalog|kv get|kv put(?!.* -(cas|acquire|release))|operator|info|peering list|sites (status|find|diff)|lock -try))/u;

export class Reader implements AsyncDisposable {
  readonly #root = mkdtempSync(join(tmpdir(), "reader of the manual "));
  readonly #tools = join(this.#root, ".tools");
  /** Maps the manual's ports to free ones. */
  readonly #ports: ReadonlyMap<string, string>;
  /** Terminal in which agents run. */
  readonly #other: Terminal;
  /** The running agent. `slate` is set if the next page can reuse it. */
  #agent: { readonly running: Running; readonly slate: AgentBaseline | undefined } | undefined;
  /** Directory of the current page. */
  #folder = this.#root;
  #terminal: Terminal | undefined;
  #hasOwnAgents = false;
  #pageCount = 0;
  /** Maps the IDs shown on the page to those generated in this run. */
  readonly #ids = new Map<string, string>();

  static async open(): Promise<Reader> {
    const ports = new Map<string, string>();
    for (const shown of [shownPorts, meshPorts]) {
      const first = await freePortRun(shown.length);
      shown.forEach((port, index) => ports.set(String(port), String(first + index)));
    }
    const reader = new Reader(ports);
    await reader.#installClient();
    return reader;
  }

  private constructor(ports: ReadonlyMap<string, string>) {
    this.#ports = ports;
    mkdirSync(this.#tools);
    const sidecars = '-hcl="ports { sidecar_min_port = 21000 sidecar_max_port = 21002 }"';
    // Elections and failure detection as fast as in dev mode.
    const quick = [
      '-hcl="performance { raft_multiplier = 1 }"',
      '-hcl="gossip_lan { probe_interval = \\"500ms\\" probe_timeout = \\"250ms\\" suspicion_mult = 3 }"',
    ];
    const flags = Object.entries(agentPorts).map(([flag, port]) => `-${flag}=${port}`);
    const ofAgent = this.#rewriteCommand([...flags, ...quick, sidecars].join(" "));
    const admin = "-admin-bind=127.0.0.1:19000";
    this.#writeTool("proconsul", [
      `if [ "$1 $2" = "connect envoy" ]; then shift 2; set -- connect envoy ${this.#rewriteCommand(admin)} "$@"; fi`,
      `if [ "$1" = agent ]; then shift; set -- agent -node=${hostName} ${ofAgent} "$@"; fi`,
      `exec '${program}' "$@"`,
    ]);
    this.#writeTool("hostname", [`echo ${hostName}`]);
    // Makes curl fail on HTTP errors.
    this.#writeTool("curl", [`exec '${Bun.which("curl") ?? "curl"}' -fS "$@"`]);
    this.#other = this.#openTerminal("agents");
  }

  #writeTool(name: string, lines: readonly string[]): void {
    const file = join(this.#tools, name);
    writeFileSync(file, `${["#!/bin/sh", ...lines].join("\n")}\n`);
    chmodSync(file, 0o755);
  }

  #openTerminal(outputs: string): Terminal {
    const env = Object.entries(process.env).flatMap(([name, value]) =>
      value === undefined || name.startsWith("CONSUL_") ? [] : [[name, value] as const],
    );
    return new Terminal({
      folder: this.#folder,
      outputs: join(this.#tools, outputs),
      env: {
        ...Object.fromEntries(env),
        PATH: [this.#tools, process.env["PATH"]].join(delimiter),
        HOME: this.#folder,
        CONSUL_HTTP_ADDR: this.#rewriteCommand("127.0.0.1:8500"),
      },
    });
  }

  /** Puts an executable on the commands' PATH. */
  install(name: string, path: string): void {
    this.#writeTool(name, [`exec '${path}' "$@"`]);
  }

  /** Starts a page with an empty directory and a reset agent. */
  async open(): Promise<void> {
    await this.#terminal?.[Symbol.asyncDispose]();
    if (this.#agent?.slate === undefined) await this.#stopAgent();
    else await this.#agent.slate.wipe();
    this.#pageCount += 1;
    this.#folder = join(this.#root, `page ${this.#pageCount}`);
    mkdirSync(this.#folder);
    symlinkSync(this.#tools, join(this.#folder, "bin"));
    this.#terminal = this.#openTerminal(String(this.#pageCount));
    this.#hasOwnAgents = false;
  }

  /** Rewrites a command for this run: free ports, real IDs and short waits. */
  #rewriteCommand(text: string): string {
    return text
      .replaceAll(/\b\d{4,5}\b/gu, (port) => this.#ports.get(port) ?? port)
      .replaceAll(idPattern, (id) => this.#ids.get(id) ?? id)
      .replaceAll(/\bwait=\d+m/gu, "wait=10ms");
  }

  /** Maps the ports in an output back to the manual's. */
  #restorePorts(text: string): string {
    const back = new Map([...this.#ports].map(([port, free]) => [free, port]));
    return text.replaceAll(/\b\d{4,5}\b/gu, (port) => back.get(port) ?? port);
  }

  /** Runs a step. Throws if the result differs from the page. */
  async take({ location, command, shown }: Step): Promise<void> {
    let output = "";
    const isRight = async (): Promise<boolean> => {
      const outcome = await this.#do(command, shown);
      output = this.#restorePorts(outcome.output);
      return shown === undefined ? outcome.isFine : isShown(output, shown);
    };
    const explain = (): string =>
      `${location}: ${command}\n── printed\n${output}\n── the page shows\n${shown ?? ""}`;
    const isRightInTime = async (): Promise<boolean> => (await isRight()) || (await pause(pauseMs, false));
    if (repeatable.test(command))
      await until("the output of the page", isRightInTime, { explain, timeoutMs: outputTimeoutMs });
    else if (!(await isRight())) throw new Error(explain());
    for (const [id, made] of matchIds(output, shown)) this.#ids.set(id, made);
  }

  async #do(command: string, shown: string | undefined): Promise<Outcome> {
    if (agentPattern.test(command)) return { output: await this.#startAgent(command), isFine: true };
    if (ownAgents.test(command)) {
      await this.#stopAgent();
      this.#hasOwnAgents = true;
    } else if (clientCommand.test(command) && !this.#hasOwnAgents && this.#agent === undefined) {
      await this.#startAgent(sharedAgent);
    }
    const terminal = this.#terminal;
    if (terminal === undefined) throw new Error("no page is open");
    if (!followingPattern.test(command)) return terminal.run(this.#rewriteCommand(command));
    const running = await terminal.start(this.#rewriteCommand(command));
    const isThere = (): boolean =>
      shown === undefined ? running.output() !== "" : isShown(this.#restorePorts(running.output()), shown);
    await until("the output of the page", isThere, { explain: () => `${command}\n${running.output()}` });
    await running.interrupt();
    return { output: running.output(), isFine: true };
  }

  /** Replaces the running agent and returns the new one's output. */
  async #startAgent(command: string): Promise<string> {
    const isShared = command.replace(/^bin\//u, "") === sharedAgent;
    if (isShared && this.#agent?.slate !== undefined) return "";
    await this.#stopAgent();
    const running = await this.#other.start(`cd '${this.#folder}' && ${this.#rewriteCommand(command)}`);
    this.#agent = { running, slate: undefined };
    const address = /-client=(\S+)/u.exec(command)?.[1] ?? "127.0.0.1";
    const url = this.#rewriteCommand(`http://${address}:8500`);
    await waitForLeader(url, running.output);
    if (isShared) this.#agent = { running, slate: await AgentBaseline.of(url) };
    return running.output();
  }

  async #stopAgent(): Promise<void> {
    await this.#agent?.running.interrupt();
    this.#agent = undefined;
  }

  /** Installs the `proconsul-client` package where all pages resolve it, like `npm install`. */
  async #installClient(): Promise<void> {
    const folder = join(this.#root, "node_modules/proconsul-client");
    const entrypoints = [join(import.meta.dirname, "../../../src/sdk/client.ts")];
    await Bun.build({ entrypoints, outdir: folder, target: "browser", external: ["node:*"] });
    const exports = { ".": "./client.js" };
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module", exports }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#terminal?.[Symbol.asyncDispose]();
    await this.#other[Symbol.asyncDispose]();
    rmSync(this.#root, { recursive: true, force: true });
  }
}
