/** Sends all reads to the agents with one token, and collects what they return. */
import { connect } from "node:net";
import { gunzipSync } from "node:zlib";
import { runFake, type FakeReply, type SentRequest } from "../../src/cli/testing/fake-host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import type { ClusterAgent } from "../../tools/harness/cluster.ts";
import { commandReads, endlessPaths, routeReads, topicsOf, type Read } from "./reads.ts";
import type { Ids } from "./secrets.ts";

export interface Seen {
  readonly covers: string;
  /** The agent and the request or command line. */
  readonly asked: string;
  readonly text: string;
}

export interface ReaderDeps {
  readonly agents: readonly ClusterAgent[];
  readonly ids: Ids;
  readonly token: string;
  /** The spelling of the rows' name. */
  readonly name: string;
  /** The index after which topics are resumed. */
  readonly resumeAt: string;
}

/** A response that may be incomplete. */
interface Open extends Seen, Disposable {
  readonly isSent: boolean;
  readonly hasEnded: boolean;
}

/** Identical requests after which a server repeats its response from a lease. */
const leaseRepeats = 4;

/** Both sites are the last agent. The namespace makes them differ. */
const sitesFile = `
  defaults { token_env = "CONSUL_HTTP_TOKEN" }
  site "a" { address = "http://a.test" }
  site "b" { address = "http://b.test" namespace = "vault" }`;

async function untilAll(all: readonly Open[], isReady: (one: Open) => boolean): Promise<void> {
  const explain = (): string =>
    all.flatMap((one) => (isReady(one) ? [] : `${one.asked} ${one.text}`)).join("\n");
  await until("the requests are under way", () => all.every(isReady), { explain });
}

export class Reader implements Disposable {
  readonly #deps: ReaderDeps;
  /** Blocking requests that succeeded, with the index to wait on. */
  readonly #indexed: (readonly [ClusterAgent, Read, string])[] = [];
  readonly #open: Open[] = [];

  constructor(deps: ReaderDeps) {
    this.#deps = deps;
  }

  /** Reads every route, topic and command once. A topic is read from its start, and resumed. */
  async readAll(): Promise<readonly Seen[]> {
    const each = this.#deps.agents.map(async (agent) => [
      ...(await this.#routes(agent)),
      ...(await this.topics(agent)),
    ]);
    return [...(await Promise.all(each)).flat(), ...(await this.#commands())];
  }

  /** Opens a blocking query for each read that `readAll` could make, and a stream for each topic. */
  async startWaiting(): Promise<void> {
    for (const [agent, read, index] of this.#indexed)
      this.#open.push(this.#send(agent, { ...read, path: `${read.path}&index=${index}` }));
    const endless = endlessPaths.map((path) => ({ covers: path, method: "GET", path }));
    const streams = this.#deps.agents.flatMap((agent) =>
      [...this.#streams(), ...endless].map((read) => this.#send(agent, read)),
    );
    this.#open.push(...streams);
    await untilAll(this.#open, ({ isSent }) => isSent);
    await untilAll(streams, ({ text }) => text !== "");
  }

  /** The responses of `startWaiting` so far. */
  get waiting(): readonly Seen[] {
    return this.#open;
  }

  [Symbol.dispose](): void {
    for (const one of this.#open) one[Symbol.dispose]();
  }

  async #routes(agent: ClusterAgent): Promise<readonly Seen[]> {
    const { ids, name, token } = this.#deps;
    const seen: Seen[] = [];
    for (const read of routeReads(ids, name)) {
      const { covers, method, path, body = null, blocks } = read;
      const isLeasable =
        agent === this.#deps.agents[0] && /^\/v1\/(?:kv|catalog|health)\/.*\?(?:recurse)?$/u.test(path);
      for (let left = isLeasable ? leaseRepeats : 1; left > 0; left -= 1) {
        const response = await fetch(agent.url + path, {
          method,
          body,
          headers: { "X-Consul-Token": token },
        });
        const bytes = Buffer.from(await response.arrayBuffer());
        const text = String(response.ok && covers === "GET /v1/snapshot" ? gunzipSync(bytes) : bytes);
        seen.push({ covers, asked: `${agent.name}: ${method} ${path} ${body ?? ""}`, text });
        const index = response.headers.get("X-Consul-Index");
        if (left === 1 && blocks === true && response.ok && index !== null)
          this.#indexed.push([agent, read, index]);
      }
    }
    return seen;
  }

  #streams(): readonly Read[] {
    return Object.entries(topicsOf(this.#deps.name)).flatMap(([kind, topics]) =>
      topics.map((topic) => ({ covers: `topic ${kind}`, method: "GET", path: `/v1/stream?topic=${topic}` })),
    );
  }

  async topics(agent: ClusterAgent): Promise<readonly Seen[]> {
    const reads = this.#streams().flatMap((read) => [
      read,
      { ...read, path: `${read.path}&index=${this.#deps.resumeAt}` },
    ]);
    const all = reads.map((read) => this.#send(agent, read));
    // The first ID follows the snapshot, or is part of the one chunk of replayed changes.
    await untilAll(all, ({ text, hasEnded }) => hasEnded || /^id: [^]*\n\n$/mu.test(text));
    for (const one of all) one[Symbol.dispose]();
    return all;
  }

  async #commands(): Promise<readonly Seen[]> {
    const seen: Seen[] = [];
    for (const [covers, lines] of Object.entries(commandReads(this.#deps.ids, this.#deps.name))) {
      for (const request of lines.map((line) => `${covers} ${line}`.trim()))
        seen.push({ covers, asked: request, text: await this.#run(request) });
    }
    return seen;
  }

  /** Runs a command against the last agent. `watch` retries a refusal for ever, so that ends the run. */
  #run(line: string): Promise<string> {
    const { agents, token } = this.#deps;
    return new Promise((resolve, reject) => {
      const respond = async ({ method, target, headers, body }: SentRequest): Promise<FakeReply> => {
        const response = await fetch(`${agents.at(-1)?.url}${target}`, {
          method,
          headers,
          body: body || null,
        });
        const reply = {
          status: response.status,
          headers: Object.fromEntries(response.headers),
          body: await response.text(),
        };
        if (!line.startsWith("watch") || reply.status !== 403) return reply;
        resolve(reply.body);
        return new Promise(() => undefined);
      };
      const env = { CONSUL_HTTP_TOKEN: token, PROCONSUL_SITES: "sites.hcl" };
      runFake(line.split(" "), { env, files: { "sites.hcl": sitesFile }, respond }).then(
        ({ stdout, stderr }) => resolve(stdout + stderr),
        reject,
      );
    });
  }

  /** Uses HTTP/1.0 on a socket of its own: `fetch` limits connections, and chunk headers could split a secret. */
  #send(agent: ClusterAgent, { covers, method, path, body = "" }: Read): Open {
    const socket = connect(8500, agent.address);
    const request = `${agent.name}: ${method} ${path}`;
    const open = {
      covers,
      asked: request,
      text: "",
      isSent: false,
      hasEnded: false,
      [Symbol.dispose]: () => void socket.destroy(),
    };
    const head = `${method} ${path} HTTP/1.0\r\nX-Consul-Token: ${this.#deps.token}\r\nContent-Length: ${body.length}`;
    socket.write(`${head}\r\n\r\n${body}`, () => (open.isSent = true));
    socket.on("data", (bytes: Buffer) => (open.text += String(bytes)));
    socket.on("end", () => (open.hasEnded = true));
    return open;
  }
}
