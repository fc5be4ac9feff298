/** A secured server, its catalog and a client agent. Every program gets the same settings. Disposing kills them. */
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import { Cluster, type Member } from "../support/cluster.ts";

export const appToken = "22222222-2222-4222-8222-222222222222";
const appRules = ["key", "service", "node", "session", "agent"]
  .map((kind) => `${kind}_prefix "" { policy = "write" }`)
  .join("\n");
const config = { log_level: "info", telemetry: { prometheus_retention_time: "60s", disable_hostname: true } };

/** Number of services in the catalog, and of keys. */
export const nameCount = 20;
const hostCount = 5;

export const range = (length: number): readonly number[] => Array.from({ length }, (_, at) => at);

export function checkOperation(Node: string, ServiceID: string, Status: "passing" | "critical"): object {
  return { Check: { Verb: "set", Check: { Node, CheckID: ServiceID, Name: "check", ServiceID, Status } } };
}

export class Datacenter implements AsyncDisposable {
  readonly #program: string;
  readonly #cluster = new Cluster();
  readonly #logFolder = join(this.#cluster.folder, "logs");

  constructor(program: string) {
    this.#program = program;
  }

  get server(): Member {
    return this.#cluster.first;
  }

  get client(): Member {
    return must(this.#cluster.clients[0], "the client has started");
  }

  async startServer(): Promise<void> {
    mkdirSync(this.#logFolder);
    await this.#cluster.start({
      program: this.#program,
      serverCount: 1,
      isSecured: true,
      skipsInit: true,
      config: { ...config, log_file: join(this.#logFolder, "server.log") },
    });

    const { http } = this.server;
    await http.put("/v1/acl/policy", { Name: "app", Rules: appRules });
    await http.put("/v1/acl/token", { SecretID: appToken, Policies: [{ Name: "app" }] });
    for (const at of range(nameCount)) await http.put(`/v1/kv/app/${at}`, "value");

    for (const host of range(hostCount)) {
      const Node = `host-${host}`;
      await http.put("/v1/txn", [
        { Node: { Verb: "set", Node: { Node, Address: `127.1.0.${host + 1}` } } },
        ...range(nameCount)
          .map((at) => `s${at}`)
          .flatMap((ID) => [
            { Service: { Verb: "set", Node, Service: { ID, Service: ID, Port: 8080, Tags: ["http"] } } },
            checkOperation(Node, ID, "passing"),
          ]),
      ]);
    }
  }

  async startClient(): Promise<void> {
    const client = await this.#cluster.addClient(this.#cluster.addressOf(1), {
      ...config,
      enable_script_checks: true,
      dns_config: { use_cache: false },
      acl: { tokens: { agent: appToken, default: appToken } },
    });
    await client.untilLists("/v1/catalog/nodes", `"${client.address}"`);
  }

  /** Counts in the server's log, since polling the members would miss a short failure. */
  countLogged(text: string): number {
    const logs = readdirSync(this.#logFolder).map((name) =>
      readFileSync(join(this.#logFolder, name), "utf8"),
    );
    return logs.join("").split(text).length - 1;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }
}
