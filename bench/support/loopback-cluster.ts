/** Durable servers and client agents on free loopback ports. Disposing kills them. */
import { join } from "node:path";
import { LoopbackHost, type LaunchedAgent } from "../../tools/harness/launch.ts";
import { until } from "../cluster-kit.ts";
import { HttpClient } from "./http-client.ts";

export interface Member {
  readonly host: LoopbackHost;
  readonly agent: LaunchedAgent;
  /** Sends the cluster's token. */
  readonly http: HttpClient;
}

interface Layout {
  readonly program: string;
  readonly serverCount: number;
  readonly clientCount?: number;
  readonly config: object;
  readonly token?: string;
}

export async function jsonOf<T>(reply: Promise<{ readonly body: Buffer }>): Promise<T> {
  return JSON.parse((await reply).body.toString()) as T;
}

export class LoopbackCluster implements AsyncDisposable {
  readonly servers: Member[] = [];
  readonly clients: Member[] = [];
  readonly #stack = new AsyncDisposableStack();

  /** Resolves when each agent reads the whole catalog. */
  async start({ program, serverCount, clientCount = 0, config, token = "" }: Layout): Promise<void> {
    const count = serverCount + clientCount;
    for (let at = 0; at < count; at += 1) {
      const host = this.#stack.use(await LoopbackHost.reserve());
      const settings = {
        node_name: `n${at}`,
        data_dir: join(host.folder, "data"),
        log_level: "err",
        disable_update_check: true,
        retry_join: this.servers.map((one) => `127.0.0.1:${one.host.port("serf-lan")}`),
        retry_interval: "1s",
        ...(at < serverCount && { server: true, bootstrap_expect: serverCount }),
        ...config,
      };
      const file = join(host.folder, "agent.json");
      await Bun.write(file, JSON.stringify(settings));
      const agent = host.launch([program, "agent", ...host.flags, `-config-file=${file}`], {
        output: "discard",
      });
      const http = this.#stack.use(new HttpClient(host.url, { "X-Consul-Token": token }));
      (at < serverCount ? this.servers : this.clients).push({ host, agent, http });
    }
    for (const { agent, http } of [...this.servers, ...this.clients]) {
      const isComplete = async (): Promise<boolean> =>
        (await jsonOf<unknown[]>(http.get("/v1/catalog/nodes"))).length === count;
      await agent.until("all agents in the catalog", isComplete, { pollMs: 200 });
    }
  }

  leader(): Promise<Member> {
    return until("a leader", async () => {
      for (const one of this.servers) {
        const address = await jsonOf<string>(one.http.get("/v1/status/leader"));
        if (address.endsWith(`:${one.host.port("server")}`)) return one;
      }
      return undefined;
    });
  }

  async term(): Promise<number> {
    const { http } = await this.leader();
    const self = await jsonOf<{ Stats: { raft: { term: string } } }>(http.get("/v1/agent/self"));
    return Number(self.Stats.raft.term);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}
