/** A cluster from `cluster init` and `cluster join` on loopback, whose processes share an adjustable wall clock. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { LoopbackHost, type LaunchedAgent } from "../../tools/harness/launch.ts";
import { program } from "../../tools/harness/program.ts";
import { Clocks } from "../../tools/torture/clocks.ts";

export interface JoinedNode {
  readonly name: string;
  readonly host: LoopbackHost;
  readonly configDir: string;
  agent?: LaunchedAgent;
}

export class JoinedCluster implements AsyncDisposable {
  readonly #resources = new AsyncDisposableStack();
  readonly #clocks: Clocks;
  readonly #nodes: JoinedNode[] = [];
  #token = "";

  constructor(clockLibrary: string) {
    this.#clocks = new Clocks(this.#resources.use(openTempDirectory("year-clocks-")).path, clockLibrary);
  }

  setDay(day: number): void {
    this.#clocks.move(0, day * 86_400);
  }

  async init(name: string): Promise<JoinedNode> {
    const node = await this.#setUp(name, ["init", "-datacenter=ams"]);
    this.#token = readFileSync(join(node.configDir, "management.token"), "utf8").trim();
    return node;
  }

  /** Runs the command that `cluster invite` prints at `inviter`. */
  async join(name: string, inviter: JoinedNode, flags: readonly string[] = []): Promise<JoinedNode> {
    const printed = await this.run(inviter, ["cluster", "invite", ...flags]);
    const command = must(/proconsul cluster (join .*)/u.exec(printed)?.[1], "invite prints a command");
    return this.#setUp(name, command.split(" "));
  }

  start(node: JoinedNode): void {
    const env = this.#clocks.environment(0);
    node.agent = node.host.launch([program, "agent", `-config-dir=${node.configDir}`], { env });
  }

  /** Runs a command with the management token. Rejects unless it succeeds. */
  run(node: JoinedNode, argv: readonly string[]): Promise<string> {
    return this.#run(node, argv, { CONSUL_HTTP_ADDR: node.host.url, CONSUL_HTTP_TOKEN: this.#token });
  }

  async call<T>({ host }: JoinedNode, route: string, body?: unknown): Promise<T> {
    const [method = "", path = ""] = route.split(" ");
    const response = await fetch(host.url + path, {
      method,
      headers: { "X-Consul-Token": this.#token },
      body: body === undefined ? null : JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`);
    return JSON.parse((await response.text()) || "null") as T;
  }

  async until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    const explain = (): string =>
      this.#nodes.map(({ name, agent }) => `── ${name}\n${agent?.output.slice(-2_000) ?? ""}`).join("\n");
    await until(what, condition, { explain, timeoutMs: 60_000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync();
  }

  async #run({ host }: JoinedNode, argv: readonly string[], env = {}): Promise<string> {
    const command = host.launch([program, ...argv], { env: { ...this.#clocks.environment(0), ...env } });
    const output = await command.finalOutput;
    if (command.process.exitCode !== 0) throw new Error(`${argv.join(" ")}\n${output}`);
    return output;
  }

  async #setUp(name: string, [verb = "", ...rest]: readonly string[]): Promise<JoinedNode> {
    const host = this.#resources.use(await LoopbackHost.reserve());
    const node = { name, host, configDir: join(host.folder, "config") };
    this.#nodes.push(node);
    const ports = (["http", "dns", "server", "serf-lan", "serf-wan", "grpc-tls"] as const).map(
      (port) => [port.replace("-", "_"), host.port(port)] as const,
    );
    const settings = {
      ports: Object.fromEntries(ports),
      autopilot: { server_stabilization_time: "1s" },
      performance: { leave_drain_time: "1s" },
    };
    mkdirSync(node.configDir);
    writeFileSync(join(node.configDir, "local.json"), JSON.stringify(settings));
    const folders = [`-config-dir=${node.configDir}`, `-data-dir=${join(host.folder, "data")}`];
    await this.#run(node, ["cluster", verb, `-node=${name}`, "-bind=127.0.0.1", ...folders, ...rest]);
    this.start(node);
    return node;
  }
}
