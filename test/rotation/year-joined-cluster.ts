/** A cluster from `cluster init` and `cluster join` on loopback, whose processes share an adjustable wall clock. */
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Clocks } from "../../tools/torture/clocks.ts";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

const settings = `autopilot { server_stabilization_time = "1s" }
performance { leave_drain_time = "1s" }`;

export class JoinedCluster implements AsyncDisposable {
  readonly #resources = new AsyncDisposableStack();
  readonly #clocks: Clocks;
  readonly #nodes: LocalMachine[] = [];
  #token = "";

  constructor(clockLibrary: string) {
    this.#clocks = new Clocks(this.#resources.use(openTempDirectory("year-clocks-")).path, clockLibrary);
  }

  setDay(day: number): void {
    this.#clocks.move(0, day * 86_400);
  }

  async init(name: string): Promise<LocalMachine> {
    const node = await this.#setUp(name, ["init", "-datacenter=ams"]);
    this.#token = node.read("config/management.token").trim();
    return node;
  }

  /** Runs the command that `cluster invite` prints at `inviter`. */
  async join(name: string, inviter: LocalMachine, flags: readonly string[] = []): Promise<LocalMachine> {
    return this.#setUp(name, await inviter.invite(`-token=${this.#token}`, ...flags));
  }

  async leave(node: LocalMachine): Promise<void> {
    await node.runOk(["leave", `-http-addr=${node.url}`], this.#token);
  }

  call<T>(node: LocalMachine, route: string, body?: unknown): Promise<T> {
    const [method = "", path = ""] = route.split(" /v1/");
    return node.call<T>(path, { method, token: this.#token, body: JSON.stringify(body), timeoutMs: 60_000 });
  }

  async until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    const explain = (): string =>
      this.#nodes.map(({ name, output }) => `── ${name}\n${output.slice(-2_000)}`).join("\n");
    await until(what, condition, { explain, timeoutMs: 60_000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync();
  }

  async #setUp(name: string, [verb = "", ...rest]: readonly string[]): Promise<LocalMachine> {
    const env = this.#clocks.environment(0);
    const node = this.#resources.use(await LocalMachine.create(name, { settings, env, hasAllPorts: true }));
    this.#nodes.push(node);
    const output = await node.setUp([verb, "-bind=127.0.0.1", ...rest]);
    if (!output.startsWith("0:")) throw new Error(`cluster ${verb} on ${name}: ${output}`);
    node.launchAgent();
    return node;
  }
}
