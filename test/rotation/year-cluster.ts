/** The cluster of docs/secure/offline-ca.md, with three spare machines, and an operator's access to it. */
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  chmodSync,
  cpSync,
  linkSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { programVariable } from "../../tools/harness/program.ts";
import { namespaceNetwork, type TestNetwork } from "../../tools/harness/test-network.ts";
import { clientHost, Machine, setUpOfflineCluster } from "../packages/production-cluster.ts";
import type { SystemRoot } from "../packages/system-root.ts";
import { openTunnel } from "../packages/tunnel.ts";
import { builtFiles } from "../support/builds.ts";

export const configFolder = "/etc/proconsul.d";
export const hostCount = 7;
const deploy = join(import.meta.dirname, "../../deploy");
/** Shorter than the intervals of anti-entropy and of the leader's reconciliation, which would hide a lost update. */
const timeoutMs = 45_000;

interface CallOptions {
  readonly body?: unknown;
  /** Default: the management token. */
  readonly token?: string;
  readonly signal?: AbortSignal;
}

export class YearCluster implements AsyncDisposable {
  readonly #resources = new AsyncDisposableStack();
  readonly #machines = new Map<number, Machine>();
  readonly network: TestNetwork = this.#resources.use(namespaceNetwork(hostCount));
  servers: readonly Machine[] = [];
  managementToken = "";
  #url = "";

  get client(): Machine {
    return this.machine(clientHost);
  }

  get agents(): readonly Machine[] {
    return [...this.servers, this.client];
  }

  machine(host: number): Machine {
    return must(this.#machines.get(host), "the cluster has started");
  }

  async start(): Promise<void> {
    const folder = mkdtempSync(join(tmpdir(), "proconsul-year-"));
    this.#resources.defer(() => rmSync(folder, { recursive: true }));
    const executable = join(folder, "shared");
    cpSync(process.env[programVariable] ?? (await builtFiles(folder)).executable, executable);
    for (let host = 1; host <= hostCount; host += 1) {
      const machine = this.#resources.use(new Machine(this.network, host));
      this.#machines.set(host, machine);
      linkSync(executable, machine.system.path("/usr/bin/proconsul"));
      if (host > clientHost) install(machine.system);
    }
    const servers = [this.machine(1), this.machine(2), this.machine(3)] as const;
    this.servers = servers;
    this.managementToken = await setUpOfflineCluster(this.network, [...servers, this.client], install);
    const { port } = this.#resources.use(await openTunnel(this.network, clientHost, 8500));
    this.#url = `http://127.0.0.1:${port}`;
  }

  /** Sends a request such as `GET /v1/kv/a` to the client agent. Rejects unless it succeeds. */
  async send(
    route: string,
    { body, token = this.managementToken, signal }: CallOptions = {},
  ): Promise<Response> {
    const [method = "", path = ""] = route.split(" ");
    const response = await fetch(this.#url + path, {
      method,
      headers: { "X-Consul-Token": token },
      body: body === undefined ? null : JSON.stringify(body),
      signal: signal ?? null,
    });
    if (!response.ok) throw new Error(`${route}: ${response.status} ${await response.text()}`);
    return response;
  }

  async call<T>(route: string, options?: CallOptions): Promise<T> {
    return JSON.parse((await (await this.send(route, options)).text()) || "null") as T;
  }

  /** Types a command with the management token. Rejects unless it succeeds. */
  async run({ terminal, host }: Machine, command: string): Promise<string> {
    const { output, isFine } = await terminal.run(
      `export CONSUL_HTTP_TOKEN=${this.managementToken}\n${command}`,
    );
    if (!isFine) throw new Error(`machine ${host}: ${command}\n${output}`);
    return output.trim();
  }

  /** Writes configuration files, by name, and reloads the agents that run. */
  async configure(machines: readonly Machine[], files: Readonly<Record<string, string>>): Promise<void> {
    for (const machine of machines) {
      for (const [name, text] of Object.entries(files))
        writeFileSync(machine.system.path(`${configFolder}/${name}`), text);
      if (machine.service !== undefined) await this.run(machine, "proconsul reload");
    }
  }

  async createToken(body: object): Promise<string> {
    return (await this.call<{ SecretID: string }>("PUT /v1/acl/token", { body })).SecretID;
  }

  async revoke(token: string): Promise<void> {
    const { AccessorID } = await this.call<{ AccessorID: string }>("GET /v1/acl/token/self", { token });
    await this.call(`DELETE /v1/acl/token/${AccessorID}`);
  }

  async until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    await until(what, condition, { timeoutMs });
  }

  /** Returns the end of each agent's log. */
  logs(): string {
    return this.agents
      .map(({ host, service }) => `── machine ${host}\n${service?.output.slice(-3_000) ?? ""}`)
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A server would delay its stop to protect the quorum.
    for (const { service } of this.#machines.values()) await service?.kill();
    await this.#resources.disposeAsync();
  }
}

export function readConfig({ system }: Machine, name: string): string {
  return system.read(`${configFolder}/${name}`);
}

export function nodeName({ host }: Machine): string {
  return host === clientHost ? "client-1" : `server-${host}`;
}

/** Copies the package's files and runs its script, which is faster than to build and unpack it. */
function install(system: SystemRoot): void {
  cpSync(join(deploy, "packages/agent.hcl"), system.path(`${configFolder}/agent.hcl`));
  // Saves four seconds for each server that leaves.
  appendFileSync(system.path(`${configFolder}/agent.hcl`), 'performance { leave_drain_time = "1s" }\n');
  chmodSync(system.path(`${configFolder}/agent.hcl`), 0o640);
  cpSync(join(deploy, "systemd/proconsul.service"), system.path("/usr/lib/systemd/system/proconsul.service"));
  const script = readFileSync(join(deploy, "packages/after-install.sh"), "utf8");
  const [program = "", ...argv] = system.enter("root");
  execFileSync(program, [...argv, "sh", "-c", script, "sh", "configure"], {
    stdio: "pipe",
    env: { PATH: "/usr/bin:/usr/sbin" },
  });
}
