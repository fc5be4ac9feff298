/** A server with ACLs, a Consul client agent, and an Envoy that calls the service `web`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import type { LaunchedAgent, LoopbackHost } from "../../tools/harness/launch.ts";
import { program } from "../../tools/harness/program.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { startConsulClient } from "../support/consul-client.ts";

const root = "0c6f2a41-93d7-4b58-8e1a-5f7b3d9c2e60";
const acl = { enabled: true, default_policy: "deny" };
/** Coordinates would add log entries, and quick probes would fail a node on a busy host. */
const shared = {
  primary_datacenter: "dc1",
  disable_update_check: true,
  disable_coordinates: true,
  gossip_lan: { probe_interval: "60s", probe_timeout: "30s" },
  connect: { enabled: true },
};

function launch(host: LoopbackHost, argv: readonly string[], config: object): LaunchedAgent {
  const file = join(host.folder, "agent.json");
  writeFileSync(file, JSON.stringify({ ...shared, data_dir: join(host.folder, "data"), ...config }));
  return host.launch([...argv, `-config-file=${file}`]);
}

/** Starts the node `server`, and returns a caller with a management token. */
export async function startServer(host: LoopbackHost): Promise<ApiCaller> {
  const api = new ApiCaller({ httpUrl: host.url }, root);
  const server = launch(host, [program, "agent", "-server", "-bootstrap", "-node=server", ...host.flags], {
    performance: { raft_multiplier: 1 },
    // DNS uses the default token.
    acl: { ...acl, tokens: { initial_management: root, default: root } },
  });
  await server.until("a CA", async () => (await api.send("GET connect/ca/roots")).includes("CERTIFICATE"));
  return api;
}

/** Returns the secret of a new token. */
export async function createToken(api: ApiCaller, Name: string, Rules: string): Promise<string> {
  await api.json("PUT acl/policy", { Name, Rules });
  return (await api.withNewToken({ Policies: [{ Name }] })).token;
}

/** Returns the URL at which Envoy forwards to `web`. It has no retry policy. */
export async function startEnvoy(host: LoopbackHost, api: ApiCaller, envoy: string): Promise<string> {
  const port = await freePortRun(3);
  const Config = { protocol: "http", envoy_stats_config_json: "{}" };
  await api.json("PUT config", { Kind: "proxy-defaults", Name: "global", Config });
  await api.json("PUT agent/service/register", {
    Kind: "connect-proxy",
    Name: "caller-proxy",
    Address: "127.0.0.1",
    Port: port,
    Proxy: {
      DestinationServiceName: "caller",
      Upstreams: [{ DestinationName: "web", LocalBindPort: port + 1 }],
    },
  });
  const addresses = [
    `-http-addr=${host.url}`,
    `-grpc-addr=http://127.0.0.1:${host.port("grpc")}`,
    `-admin-bind=127.0.0.1:${port + 2}`,
  ];
  const flags = ["-proxy-id=caller-proxy", `-envoy-binary=${envoy}`, "-ignore-envoy-compatibility"];
  const proxy = host.launch(
    [program, "connect", "envoy", ...addresses, ...flags, "--", "--concurrency", "1"],
    { env: { CONSUL_HTTP_TOKEN: root } },
  );
  const url = `http://127.0.0.1:${port + 1}`;
  await proxy.until("a response through Envoy", async () => (await fetch(url)).ok, { pollMs: 100 });
  return url;
}

interface ConsulDeps {
  readonly program: string;
  readonly host: LoopbackHost;
  readonly server: LoopbackHost;
  readonly api: ApiCaller;
}

/** The node `consul`. Its own token may not write services. */
export class ConsulAgent {
  readonly #deps: ConsulDeps;
  #process: LaunchedAgent | undefined;
  #tokenCount = 0;

  constructor(deps: ConsulDeps) {
    this.#deps = deps;
  }

  /** Uses the API, because Consul 1.7 can lose its first signal to the handler of its startup. */
  async leave(): Promise<void> {
    await new ApiCaller({ httpUrl: this.#deps.host.url }, root).json("PUT agent/leave");
  }

  /** Kills a running agent, starts it, and waits for its first full sync. */
  async restart(): Promise<void> {
    const { host, server } = this.#deps;
    await this.#process?.end("SIGKILL");
    const token = await this.#newToken();
    const argv = [this.#deps.program, "agent", "-node=consul"];
    const config = {
      bind_addr: "127.0.0.1",
      log_level: "debug",
      ports: { http: host.port("http"), serf_lan: host.port("serf-lan"), dns: -1 },
      retry_join: [`127.0.0.1:${server.port("serf-lan")}`],
      retry_interval: "200ms",
      acl: { ...acl, tokens: { agent: token, default: token } },
    };
    const agent = (this.#process = await startConsulClient(() => launch(host, argv, config)));
    await agent.until("a sync", () =>
      Promise.resolve(/Synced node info|Node info in sync/u.test(agent.output)),
    );
    // Consul 1.7 starts with the legacy ACL protocol, and denies all tokens until it has switched.
    const api = new ApiCaller({ httpUrl: host.url }, root);
    await agent.until("a resolved token", async () =>
      (await api.send("GET agent/self")).includes("NodeName"),
    );
  }

  /** Forces a full sync by changing the agent's token. It ends by deregistering the drain checks of `ids`. */
  async fullSync(ids: readonly string[]): Promise<{ readonly output: string; readonly entryCount: number }> {
    const Token = await this.#newToken();
    const [index, from] = [await this.#lastIndex(), this.#process?.output.length];
    const output = (): string => this.#process?.output.slice(from) ?? "";
    await new ApiCaller({ httpUrl: this.#deps.host.url }, root).json("PUT agent/token/agent", { Token });
    await this.#process?.until("a full sync", () =>
      Promise.resolve(ids.every((id) => output().includes(`_service_maintenance:${id}:drain`))),
    );
    return { output: output(), entryCount: (await this.#lastIndex()) - index };
  }

  async #lastIndex(): Promise<number> {
    const self = await this.#deps.api.json<{ Stats: { raft: { last_log_index: string } } }>("GET agent/self");
    return Number(self.Stats.raft.last_log_index);
  }

  #newToken(): Promise<string> {
    this.#tokenCount += 1;
    const rules = 'node "consul" { policy = "write" } service_prefix "" { policy = "read" }';
    return createToken(this.#deps.api, `agent-${this.#tokenCount}`, rules);
  }
}
