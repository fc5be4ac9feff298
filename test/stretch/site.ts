/** A real server, and a client agent that takes the requests and configures four proxies. */
import { assert } from "../../src/lib/assert.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { AdsProxy } from "../../tools/harness/ads-proxy.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { eventually } from "../../tools/harness/programs.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { baseSteps, clientNode, localServices, proxies, watched } from "./base.ts";
import type { Step } from "./sample.ts";

const root = "11111111-1111-4111-8111-111111111111";
const headers = { "X-Consul-Token": root };
const keptBytes = 2_000;
const settings = {
  log_level: "warn",
  ports: { grpc: 8502 },
  connect: { enabled: true },
  acl: { enabled: true, default_policy: "deny", tokens: { initial_management: root, agent: root } },
};

export interface Reply {
  /** 0 if the connection failed. */
  readonly status: number;
  /** The start of the body. */
  readonly text: string;
}

export const isAccepted = ({ status, text }: Reply): boolean => status === 200 && text.trim() !== "false";

/** Reads a body of any size without holding it. */
async function startOf(response: Response): Promise<string> {
  let text = "";
  for await (const piece of response.body ?? [])
    if (text.length < keptBytes) text += Buffer.from(piece.subarray(0, keptBytes)).toString();
  return text;
}

export class Site implements AsyncDisposable {
  readonly #cluster = new Cluster(loopbackNetwork(2));
  readonly #program: string;
  readonly #values = new Map<string, string>();
  readonly #proxies = new Map<string, AdsProxy>();
  readonly #closed = new AbortController();
  #base = new Uint8Array(0);
  server: ClusterAgent;
  readonly client: ClusterAgent;

  private constructor(program: string) {
    this.#program = program;
    this.server = this.#startServer();
    this.client = this.#start(clientNode, 2, [`-retry-join=${this.server.address}`, "-retry-interval=200ms"]);
    this.#values.set("server", this.server.url);
  }

  static async open(program: string): Promise<Site> {
    const site = new Site(program);
    try {
      await site.#prepare();
    } catch (error) {
      await site[Symbol.asyncDispose]();
      throw error;
    }
    return site;
  }

  async send([line, body]: Step, agent = this.client): Promise<Reply> {
    const filled = (text: string): string =>
      text.replaceAll(/<([a-z]{2,9})>/gu, (whole, name: string) => this.#values.get(name) ?? whole);
    const [method = "", target = ""] = filled(line).split(" ");
    const url = agent.url + (target.startsWith("/") ? target : `/v1/${target}`);
    const payload = typeof body === "object" ? JSON.stringify(body) : body;

    try {
      const response = await fetch(url, {
        method,
        headers: target.includes("token=") ? {} : headers,
        body: typeof payload === "string" ? filled(payload) : null,
        signal: this.#closed.signal,
      });
      const text = await startOf(response);
      const id = /"(?:Accessor)?ID": ?"([^"]+)"/u.exec(text)?.[1];
      if (method !== "GET" && id !== undefined) this.#values.set("id", id);
      return { status: response.status, text };
    } catch (error) {
      return { status: 0, text: messageOf(error) };
    }
  }

  /** Rejects unless the request is accepted. */
  async require(step: Step): Promise<void> {
    const reply = await this.send(step);
    assert(isAccepted(reply), `${step[0].slice(0, 100)}: ${reply.status} ${reply.text.slice(0, 200)}`);
  }

  async save(): Promise<Uint8Array<ArrayBuffer>> {
    const response = await fetch(`${this.server.url}/v1/snapshot`, { headers, signal: this.#closed.signal });
    if (!response.ok) throw new Error(`the save failed: ${await response.text()}`);
    return new Uint8Array(await response.arrayBuffer());
  }

  async restore(body: Uint8Array<ArrayBuffer>): Promise<void> {
    const options = { method: "PUT", headers, body, signal: this.#closed.signal };
    const response = await fetch(`${this.server.url}/v1/snapshot`, options);
    if (!response.ok) throw new Error(`the restore failed: ${await response.text()}`);
    await this.#untilWritable();
  }

  async restartServer(): Promise<void> {
    const killed = this.server.end("SIGKILL");
    this.isRestarting = true;
    await killed;
    this.#closed.signal.throwIfAborted();
    this.server = this.#startServer();
    this.isRestarting = false;
    await this.#untilWritable();
  }

  /** True between the server's intended end and its next start. */
  isRestarting = false;

  /** Returns to the base state. */
  async reset(): Promise<void> {
    for (const kind of ["service", "check"]) {
      const response = await fetch(`${this.client.url}/v1/agent/${kind}s`, { headers });
      const ids = Object.keys((await response.json()) as object);
      const added = ids.filter(
        (id) => !localServices.some(({ Name }) => id === Name || id === `service:${Name}`),
      );
      for (const id of added) await this.send([`PUT agent/${kind}/deregister/${encodeURIComponent(id)}`]);
    }
    await this.restore(this.#base);
    await this.#registerLocalServices();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort();
    for (const proxy of this.#proxies.values()) proxy[Symbol.dispose]();
    await this.#cluster[Symbol.asyncDispose]();
  }

  #start(name: string, host: number, args: readonly string[]): ClusterAgent {
    const all = [`-hcl=${JSON.stringify(settings)}`, ...args];
    return this.#cluster.start({ name, host, program: this.#program, args: all });
  }

  #startServer(): ClusterAgent {
    return this.#start("server", 1, ["-server", "-bootstrap-expect=1", "-hcl=ports { grpc_tls = 8503 }"]);
  }

  async #untilWritable(): Promise<void> {
    const isOver = (reply: Reply): boolean => isAccepted(reply) || this.#closed.signal.aborted;
    await eventually(() => this.send(["PUT kv/alive"]), isOver);
  }

  async #prepare(): Promise<void> {
    await this.#untilWritable();
    await this.#registerLocalServices();
    for (const [step, name] of baseSteps) {
      await this.require(step);
      if (name !== undefined) this.#values.set(name, this.#values.get("id") ?? "");
    }

    await this.#proxies
      .get("web-proxy")
      ?.until(() => (this.#proxies.get("web-proxy")?.names.length ?? 0) > 0);
    this.#base = await this.save();
    for (const target of watched) void this.#watch(target);
  }

  async #registerLocalServices(): Promise<void> {
    for (const service of localServices) await this.require(["PUT agent/service/register", service]);
    for (const { Name: id } of proxies) {
      const open = this.#proxies.get(id);
      if (open !== undefined && open.end === undefined) continue;
      open?.[Symbol.dispose]();
      const { address: host } = this.client;
      this.#proxies.set(
        id,
        new AdsProxy({ host, grpcPort: 8502, id, token: root, responseBytesMax: 1 << 30 }),
      );
    }
  }

  /** The index is never reached, so the query runs again at each change and sends nothing. */
  async #watch(target: string): Promise<void> {
    const { signal } = this.#closed;
    const query = `${target.includes("?") ? "&" : "?"}index=${Number.MAX_SAFE_INTEGER}`;
    while (!signal.aborted) {
      await fetch(`${this.server.url}/v1/${target}${query}`, { headers, signal })
        .then(startOf)
        .catch(messageOf);
      await Bun.sleep(100);
    }
  }
}
