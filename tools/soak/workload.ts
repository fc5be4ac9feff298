/** Soak workload: each iteration creates objects with new names and removes those of an earlier one. */
import { Resolver } from "node:dns/promises";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";

export interface WorkloadTarget {
  readonly url: string;
  readonly dnsPort: number;
  /** File in the agent's config directory, rewritten before each reload. */
  readonly configFile: string;
  /** Names the objects of an iteration. A name may repeat once they have been removed. */
  readonly nameOf: (turn: number) => string;
}

/** Number of iterations whose objects exist at the same time. */
const aliveTurns = 20;
const turnsToReload = 50;
const hangUpMs = 50;
/** Slightly above the size of the buffers of recent events. */
const retainedEvents = 600;

export class Workload {
  readonly #target: WorkloadTarget;
  readonly #resolver = new Resolver({ timeout: 1_000, tries: 1 });
  readonly #queries = new Map<number, string>();
  /** Request counts, and the most recent failures. */
  answered = 0;
  failed: string[] = [];
  failures = 0;

  constructor(target: WorkloadTarget) {
    this.#target = target;
    this.#resolver.setServers([`127.0.0.1:${target.dnsPort}`]);
  }

  /** Fills the buffers of recent events, so that they do not count as growth. */
  async fill(): Promise<void> {
    for (let event = 0; event < retainedEvents; event += 1)
      await this.#put("/v1/event/fire/fill", String(event));
  }

  /** Runs one iteration; `turn` counts from 0. */
  async turn(turn: number): Promise<void> {
    const name = this.#target.nameOf(turn);
    await this.#make(turn, name);
    await Promise.all([this.#read(name), this.#sendRequest(name), this.#hangUp(name)]);
    if (turn >= aliveTurns) await this.#remove(turn - aliveTurns);
    if (turn % turnsToReload === 0) await this.#reload(name);
  }

  async #make(turn: number, name: string): Promise<void> {
    const check = { Name: `${name}-alive`, TTL: "10m", Status: "passing" };
    await this.#put("/v1/agent/service/register", { Name: name, Tags: [name], Port: 80, Check: check });
    await this.#put(`/v1/agent/check/pass/service:${name}`, undefined);
    await this.#put("/v1/catalog/register", {
      Node: `node-${name}`,
      Address: "10.0.0.1",
      Service: { Service: `far-${name}`, Port: 80 },
      Check: { CheckID: name, Status: "passing" },
    });
    const session = await this.#put("/v1/session/create", {
      Node: `node-${name}`,
      NodeChecks: [name],
      TTL: "10m",
      Behavior: turn % 2 === 0 ? "delete" : "release",
    });
    const { ID = "" } = parsed(session) as { readonly ID?: string };
    await this.#put(`/v1/kv/${name}/lock?acquire=${ID}`, name);
    const sets = ["a", "b", "c"].map((key) => ({
      KV: { Verb: "set", Key: `${name}/${key}`, Value: btoa(name) },
    }));
    await this.#put("/v1/txn", sets);
    await this.#put(`/v1/event/fire/${name}`, name);
    const query = { Name: name, Service: { Service: name } };
    const made = parsed(await this.#send("POST", "/v1/query", { body: JSON.stringify(query) })) as {
      readonly ID?: string;
    };
    if (made.ID !== undefined) this.#queries.set(turn, made.ID);
  }

  async #read(name: string): Promise<void> {
    const paths = [
      `/v1/health/service/${name}?passing`,
      `/v1/health/service/${name}?cached`,
      `/v1/catalog/service/${name}?filter=ServiceName==%22${name}%22`,
      `/v1/catalog/node/node-${name}`,
      `/v1/kv/${name}/?recurse`,
      `/v1/kv/${name}/?keys&separator=/`,
      `/v1/query/${name}/execute`,
      `/v1/event/list?name=${name}`,
    ];
    for (const path of paths) await this.#send("GET", path, { headers: { "X-Consul-Token": name } });
  }

  /** Resolves existing and nonexistent names. */
  async #sendRequest(name: string): Promise<void> {
    for (const request of [`${name}.service`, `node-${name}.node`, `none-${name}.service`, `${name}.query`])
      await this.#resolver.resolve4(`${request}.consul`).catch(() => undefined);
  }

  /** Disconnects during blocking queries, a stream and a request body. */
  async #hangUp(name: string): Promise<void> {
    const far = "index=1000000000&wait=5m";
    const paths = [
      `/v1/kv/${name}/none?${far}`,
      `/v1/health/service/${name}?${far}`,
      `/v1/health/service/${name}?cached&${far}`,
      `/v1/stream?topic=kv:${name}`,
    ];
    const left = paths.map((path) =>
      fetch(this.#target.url + path, { signal: AbortSignal.timeout(hangUpMs) })
        .then((response) => response.text())
        .catch(() => undefined),
    );
    const { port } = new URL(this.#target.url);
    const socket = connect(Number(port), "127.0.0.1", () => {
      socket.write(`PUT /v1/kv/${name}/half HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nhalf`, () =>
        socket.destroy(),
      );
    });
    socket.on("error", () => socket.destroy());
    await Promise.all(left);
  }

  async #remove(turn: number): Promise<void> {
    const name = this.#target.nameOf(turn);
    await this.#put(`/v1/agent/service/deregister/${name}`, undefined);
    // Also destroys the node's session, which in every other iteration deletes its key.
    await this.#put("/v1/catalog/deregister", { Node: `node-${name}` });
    await this.#send("DELETE", `/v1/kv/${name}/?recurse`);
    const query = this.#queries.get(turn);
    this.#queries.delete(turn);
    if (query !== undefined) await this.#send("DELETE", `/v1/query/${query}`);
  }

  async #reload(name: string): Promise<void> {
    const service = { name: `configured-${name}`, port: 80, check: { ttl: "10m", name } };
    writeFileSync(this.#target.configFile, JSON.stringify({ service }));
    await this.#put("/v1/agent/reload", undefined);
  }

  #put(path: string, body: unknown): Promise<string> {
    const text = body === undefined || typeof body === "string" ? body : JSON.stringify(body);
    return this.#send("PUT", path, text === undefined ? {} : { body: text });
  }

  async #send(
    method: string,
    path: string,
    {
      body,
      headers = {},
    }: { readonly body?: string; readonly headers?: Readonly<Record<string, string>> } = {},
  ): Promise<string> {
    try {
      const response = await fetch(this.#target.url + path, {
        method,
        headers,
        ...(body === undefined ? {} : { body }),
        signal: AbortSignal.timeout(30_000),
      });
      const text = await response.text();
      if (!response.ok && response.status !== 404)
        this.#fail(`${method} ${path}: ${response.status} ${text}`);
      else this.answered += 1;
      return text;
    } catch (error) {
      this.#fail(`${method} ${path}: ${String(error)}`);
      return "";
    }
  }

  #fail(what: string): void {
    this.failed = [...this.failed.slice(-9), what];
    this.failures += 1;
  }
}

function parsed(text: string): object {
  try {
    return JSON.parse(text) as object;
  } catch {
    return {};
  }
}
