/** A scraped cluster from `cluster init` and `cluster join`, with an application beside each client. */
import { Resolver } from "node:dns/promises";
import { every } from "../../src/lib/async/pause.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { openTempDirectory } from "../../src/runtime/data/scratch-folder.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { must } from "../../src/lib/assert.ts";
import { LocalMachine } from "../harness/local-machine.ts";
import { Clocks } from "../torture/clocks.ts";
import { Scraper } from "./scraper.ts";

/** The manual's settings, with the default timing. */
const settings = `telemetry {
  prometheus_retention_time = "1m"
  disable_hostname          = true
  enable_host_metrics       = true
}`;
/** Position of the DNS port among those of a `LocalMachine`. */
const dnsOffset = 4;
/** Covers a client's wait for the CA's roots, after which it renews its certificate. */
const timeoutMs = 400_000;

export class ScrapedCluster implements AsyncDisposable {
  readonly #resources = new AsyncDisposableStack();
  readonly scraper: Scraper = this.#resources.use(new Scraper());
  readonly servers: LocalMachine[] = [];
  readonly clients: LocalMachine[] = [];
  readonly #clocks: Clocks;
  #token = "";

  constructor(clockLibrary: string) {
    this.#clocks = new Clocks(this.#resources.use(openTempDirectory("clocks-")).path, clockLibrary);
  }

  get first(): LocalMachine {
    return must(this.servers[0], "the cluster has a server");
  }

  /** Starts three servers and two clients. */
  async start(): Promise<void> {
    this.servers.push(await this.#setUp("server-1", ["init", "-datacenter=ams"]));
    this.#token = this.first.read("config/management.token").trim();
    this.scraper.token = this.#token;
    await this.launch(this.first);
    const policy = { Name: "metrics", Rules: 'agent_prefix "" { policy = "read" }' };
    await this.until("a policy", () => this.call(this.first, "acl/policy", policy));
    const links = { Policies: [{ Name: "metrics" }] };
    this.scraper.token = (await this.call<{ SecretID: string }>(this.first, "acl/token", links)).SecretID;

    for (const name of ["server-2", "server-3", "client-1", "client-2"]) {
      const isServer = name.startsWith("server");
      const invitation = await this.first.invite(`-token=${this.#token}`, ...(isServer ? ["-server"] : []));
      const machine = await this.#setUp(name, invitation);
      (isServer ? this.servers : this.clients).push(machine);
      await this.launch(machine);
    }
    for (const client of this.clients) await this.#startApplication(client);
  }

  /** Starts an agent, and waits until it is ready. */
  async launch(machine: LocalMachine): Promise<void> {
    if (!this.scraper.targets.includes(machine)) this.scraper.targets.push(machine);
    machine.launchAgent();
    await this.until(`${machine.name} to be ready`, async () => (await machine.fetch("agent/ready")).ok);
  }

  /** Sets the wall clock of all agents ahead. */
  setDay(day: number): void {
    this.#clocks.move(0, Math.ceil(day * 86_400));
  }

  /** A body makes it a PUT. */
  call<T>(machine: LocalMachine, path: string, body?: unknown): Promise<T> {
    return machine.call<T>(path, { token: this.#token, body: JSON.stringify(body) });
  }

  run(machine: LocalMachine, words: readonly string[]): Promise<string> {
    return machine.runOk([...words, `-http-addr=${machine.url}`], this.#token);
  }

  async until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    const explain = (): string =>
      this.scraper.targets.map(({ name, output }) => `── ${name}\n${output.slice(-2_000)}`).join("\n");
    await until(what, condition, { explain, timeoutMs });
  }

  /** Waits until one server can fail, and each client can write and finds both instances of `web`. */
  async untilRecovered(): Promise<void> {
    await this.until("a failure tolerance", async () => {
      const health = await this.call<{ FailureTolerance: number }>(this.first, "operator/autopilot/health");
      return health.FailureTolerance === 1;
    });
    for (const client of this.clients) {
      await this.until(`the application at ${client.name}`, async () => (await this.#work(client)) === 2);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync();
  }

  async #setUp(name: string, [verb = "", ...rest]: readonly string[]): Promise<LocalMachine> {
    const env = this.#clocks.environment(0);
    const machine = this.#resources.use(
      await LocalMachine.create(name, { settings, env, hasAllPorts: true }),
    );
    const output = await machine.setUp([verb, "-bind=127.0.0.1", ...rest]);
    if (!output.startsWith("0:")) throw new Error(`cluster ${verb} on ${name}: ${output}`);
    return machine;
  }

  /** Registers an instance of `web` and a service with only this instance, and then works once a second. */
  async #startApplication(client: LocalMachine): Promise<void> {
    const Check = { TCP: `127.0.0.1:${client.port}`, Interval: "10s" };
    for (const Name of ["web", `only-${client.name}`]) {
      await this.call(client, "agent/service/register", { Name, Check });
    }
    // The agent's metrics record the failures.
    this.#resources.use(every(systemClock, 1_000, () => void this.#work(client).catch(() => 0)));
  }

  /** Writes a key, and returns the number of instances that DNS finds. */
  async #work(client: LocalMachine): Promise<number> {
    const resolver = new Resolver({ tries: 1 });
    resolver.setServers([`127.0.0.1:${client.port + dnsOffset}`]);
    const [records] = await Promise.all([
      resolver.resolveSrv("web.service.consul"),
      this.call(client, `kv/${client.name}`, Date.now()),
    ]);
    return records.length;
  }
}
