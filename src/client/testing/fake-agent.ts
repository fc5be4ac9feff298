/** An agent for tests: keys, sessions and blocking queries in memory, and faults on demand. */
import { renderExchangeFailure } from "../http/transport-text.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { FakeStream } from "./fake-stream.ts";
import { HttpClient } from "../http/http-client.ts";
import { checkRequest } from "./known-request.ts";
import type { ClientSettings } from "../http/settings.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../http/transport.ts";

interface Entry {
  readonly Key: string;
  readonly Value: string | null;
  readonly Flags: bigint;
  readonly Session: string | undefined;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
}

interface SessionRow {
  readonly name: string;
  readonly ttl: string;
  readonly deletes: boolean;
  readonly lockDelay?: string | undefined;
}

export const testSettings: ClientSettings = {
  endpoint: { kind: "tcp", secure: false, authority: "a:1", host: "a", port: 1 },
  pathPrefix: "",
  token: "",
  renderFailure: renderExchangeFailure,
  basicAuth: undefined,
  tls: {
    authorities: undefined,
    certificate: undefined,
    key: undefined,
    serverName: undefined,
    verify: true,
  },
  datacenter: undefined,
  namespace: undefined,
  partition: undefined,
};

/** In-memory agent. `entries` and `sessions` hold its state. */
export class FakeAgent implements HttpTransport {
  readonly entries = new Map<string, Entry>();
  readonly sessions = new Map<string, SessionRow>();
  /** Sessions that were created without node checks. */
  readonly uncheckedSessions = new Set<string>();
  /** Method and target of every request, in order. */
  readonly requests: string[] = [];
  /** Fault applied to every request. */
  fault: "none" | "refused" | "no-leader" | "hangs" = "none";
  /** KV change stream (Proconsul extension); `undefined` disables it. */
  stream: FakeStream | undefined = new FakeStream();
  /** Rejects acquisition of free keys, as during a lock delay. */
  lockDelay = false;
  /** Like `lockDelay`, for single keys. */
  readonly delayedKeys = new Set<string>();
  /** Delays responses, so that a test can reorder them. */
  deliver: (reply: HttpReply) => Promise<HttpReply> = (reply) => Promise.resolve(reply);
  readonly #clock: BaseClock;
  #index = 1;
  #waiting = new Set<() => void>();

  constructor(clock: BaseClock) {
    this.#clock = clock;
  }

  /** Number of pending blocking queries. */
  get waitingCount(): number {
    return this.#waiting.size;
  }

  client(): HttpClient {
    return new HttpClient(this, testSettings);
  }

  close(): void {
    this.requests.push("close");
  }

  /** Invalidates a session, releasing or deleting its keys. */
  endSession(id: string): void {
    const deletes = this.sessions.get(id)?.deletes === true;
    this.sessions.delete(id);
    for (const entry of [...this.entries.values()].filter(({ Session }) => Session === id)) {
      if (deletes) this.entries.delete(entry.Key);
      else this.#put({ ...entry, Session: undefined });
    }
    this.#changed();
  }

  /** Wakes every blocking query, as a fault would. */
  wake(): void {
    for (const wake of this.#waiting) wake();
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    this.requests.push(`${request.method} ${request.target}`);
    checkRequest(request.method, request.target);
    const [path = "", search = ""] = request.target.split("?");
    const query = new URLSearchParams(search);
    if (path !== "/v1/stream") await this.#block(query, request.signal);
    if (this.fault === "refused") throw refused();
    if (this.fault === "hangs") await this.#hang(request.signal);
    const needsLeader = !query.has("stale") && !/^\/v1\/(?:status|stream)/u.test(path);
    if (this.fault === "no-leader" && needsLeader) return reply(500, "No cluster leader");
    const response = this.#respond(request, path, query);
    return new Promise((resolve, reject) => {
      request.signal?.addEventListener("abort", () => reject(refused()));
      this.deliver(response).then(resolve, reject);
    });
  }

  #hang(signal: AbortSignal | undefined): Promise<never> {
    return new Promise((_, reject) => signal?.addEventListener("abort", () => reject(refused())));
  }

  #respond(request: HttpRequest, path: string, query: URLSearchParams): HttpReply {
    if (path.startsWith("/v1/kv/")) {
      return this.#kv(request, decodeURIComponent(path.slice("/v1/kv/".length)), query);
    }
    if (path.startsWith("/v1/session/")) return this.#session(request, path.split("/").slice(3));
    if (path === "/v1/status/leader") {
      return reply(200, this.fault === "no-leader" ? '""' : '"10.0.0.1:8300"');
    }
    if (path === "/v1/stream" && this.stream !== undefined) {
      const body = this.stream.read(query, this.#index, request.signal);
      return { status: 200, header: () => "text/event-stream", body };
    }
    return reply(404, "Invalid URL path: not a recognized HTTP API endpoint\n");
  }

  #session(request: HttpRequest, [verb = "", id = ""]: readonly string[]): HttpReply {
    switch (verb) {
      case "create": {
        const body = JSON.parse(textOf(request)) as Record<string, string>;
        const created = `s${this.#index}`;
        if ("NodeChecks" in body) this.uncheckedSessions.add(created);
        const deletes = body["Behavior"] === "delete";
        this.sessions.set(created, {
          name: body["Name"] ?? "",
          ttl: body["TTL"] ?? "",
          deletes,
          lockDelay: body["LockDelay"],
        });
        this.#changed();
        return reply(200, JSON.stringify({ ID: created }));
      }
      case "renew": {
        const row = this.sessions.get(id);
        return row === undefined ? reply(404, "") : reply(200, JSON.stringify([{ ID: id, TTL: row.ttl }]));
      }
      default:
        this.endSession(id);
        return reply(200, "true");
    }
  }

  #kv(request: HttpRequest, key: string, query: URLSearchParams): HttpReply {
    if (request.method === "GET") return this.#read(key, query);

    const entry = this.entries.get(key);
    const cas = query.get("cas");
    if (cas !== null && Number(cas) !== (entry?.ModifyIndex ?? 0)) return reply(200, "false");

    if (request.method === "DELETE") {
      this.entries.delete(key);
      this.#changed();
      this.stream?.add({ index: this.#index, key, row: undefined });
      return reply(200, "true");
    }

    const acquire = query.get("acquire");
    const release = query.get("release");
    if (acquire !== null && !this.#mayAcquire(acquire, key)) return reply(200, "false");
    if (release !== null && entry?.Session !== release) return reply(200, "false");

    const value = textOf(request);
    this.#put({
      Key: key,
      Value: value === "" ? null : btoa(value),
      Flags: BigInt(query.get("flags") ?? "0"),
      Session: acquire ?? (release === null ? entry?.Session : undefined),
      CreateIndex: entry?.CreateIndex ?? this.#index + 1,
      ModifyIndex: 0,
    });
    return reply(200, "true");
  }

  #mayAcquire(session: string, key: string): boolean {
    if (!this.sessions.has(session) || this.delayedKeys.has(key)) return false;
    const entry = this.entries.get(key);
    if (entry?.Session !== undefined) return entry.Session === session;
    return !this.lockDelay;
  }

  #read(key: string, query: URLSearchParams): HttpReply {
    const isTree = query.has("recurse");
    const found = [...this.entries.values()]
      .filter(({ Key }) => (isTree ? Key.startsWith(key) : Key === key))
      .map(rowOf);
    const headers = { "x-consul-index": String(this.#index) };
    return found.length === 0 ? reply(404, "", headers) : reply(200, `[${found.join(",")}]`, headers);
  }

  #put(entry: Entry): void {
    this.#index += 1;
    const written = { ...entry, ModifyIndex: this.#index };
    this.entries.set(entry.Key, written);
    this.stream?.add({ index: this.#index, key: entry.Key, row: rowOf(written) });
    this.wake();
  }

  #changed(): void {
    this.#index += 1;
    this.wake();
  }

  /** Blocks until the index advances or the wait time (default 5 minutes) elapses. */
  async #block(query: URLSearchParams, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) throw refused();
    const index = Number(query.get("index") ?? "0");
    const waitMs = Number.parseInt(query.get("wait") ?? "300000", 10);
    if (index === 0 || this.#index > index) return;
    await new Promise<void>((resolve, reject) => {
      const done = (): void => {
        timer[Symbol.dispose]();
        this.#waiting.delete(done);
        resolve();
      };
      const timer = this.#clock.after(waitMs, done);
      this.#waiting.add(done);
      signal?.addEventListener("abort", () => {
        reject(refused());
        done();
      });
    });
  }
}

/** `JSON.stringify` cannot write 64 bits. */
function rowOf({ Flags, ...rest }: Entry): string {
  return JSON.stringify({ ...rest, Flags: 0 }).replace(/0\}$/u, `${Flags}}`);
}

function refused(): NetworkError {
  return new NetworkError("refused", { errno: "ECONNREFUSED", address: "a", cause: undefined });
}

function textOf({ body }: HttpRequest): string {
  return body instanceof Uint8Array ? new TextDecoder().decode(body) : "";
}

function reply(status: number, body: string, headers: Readonly<Record<string, string>> = {}): HttpReply {
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield new TextEncoder().encode(body);
  }
  return { status, header: (name) => headers[name], body: bytes() };
}
