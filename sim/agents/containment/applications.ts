/** The applications of one healthy machine. They use its agent, and record all that they see. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http, textOf, type Reply, type Sending } from "../http.ts";
import type { History, Observer, Request, Subject } from "./history.ts";
import { pathOf, topicOf, viewOf, writeOf, type Row } from "./subjects.ts";

const readIntervalMs = 7_000;
const writeIntervalMs = 5_000;
const retryMs = 500;
/** The default of Consul's lock library. */
const sessionTtlMs = 15_000;

export class Applications {
  readonly #cluster: SimCluster;
  readonly #host: SimHost;
  readonly #history: History;
  readonly #rng: Rng;

  constructor(cluster: SimCluster, host: SimHost, history: History) {
    this.#cluster = cluster;
    this.#host = host;
    this.#history = history;
    this.#rng = cluster.rng.fork(`applications of ${host.name}`);
  }

  /** Starts all applications but the lock. */
  start(hasDnsCache: boolean): void {
    const cluster = this.#cluster;
    this.#repeat(writeIntervalMs, () => this.#send("write", `PUT /v1/kv/machines/${this.#host.name}`));
    for (const mode of ["", "consistent", "stale", "max_stale=1s"]) this.#read("key", mode);
    this.#read("web", "cached");
    this.#read("web", "cached&passing", 3_000);
    cluster.spawn(() => this.#watch("quiet", "consistent"));
    for (const subject of ["quiet", "web", "fleet"] as const)
      for (const mode of ["", "stale"]) cluster.spawn(() => this.#watch(subject, mode));
    for (const subject of ["key", "web"] as const) cluster.spawn(() => this.#follow(subject));
    for (const subject of ["web", "fleet"] as const) this.#resolve(subject, hasDnsCache);
  }

  /** Resolves to true if the write was acknowledged. */
  async write(subject: Subject, version: number): Promise<boolean> {
    const [line, body] = writeOf(subject, version);
    const { status } = await this.#send("write", line, { body });
    if (status === 200) this.#history.acks.push({ subject, version, atMs: this.#nowMs });
    return status === 200;
  }

  /** Acquires a lock, and then holds it as Consul's Go library does. Resolves once it is acquired. */
  async lock(): Promise<void> {
    const path = `/v1/kv/locks/${this.#host.name}`;
    const created = await this.#send("lock", "PUT /v1/session/create", {
      body: { TTL: `${sessionTtlMs}ms` },
    });
    if (created.status !== 200) return this.#loseLock(`no session: ${errorOf(created)}`);
    const { ID } = JSON.parse(created.text) as { ID: string };
    const { text } = await this.#send("lock", `PUT ${path}?acquire=${ID}`);
    if (text.trim() !== "true") return this.#loseLock(`not acquired: ${text}`);
    this.#cluster.spawn(() => this.#renew(ID));
    this.#cluster.spawn(() => this.#monitor(path, ID));
  }

  get #nowMs(): number {
    return this.#cluster.scheduler.nowMs;
  }

  async #renew(session: string): Promise<void> {
    let renewedMs = this.#nowMs;
    // Starts at a random phase, as if the lock were older.
    let waitMs = this.#rng.below(sessionTtlMs / 2);
    while (this.#nowMs - renewedMs <= sessionTtlMs) {
      await this.#cluster.sleep(waitMs);
      const { status } = await this.#send("renew", `PUT /v1/session/renew/${session}`);
      if (status === 404) return this.#loseLock("the session has ended");
      if (status === 200) renewedMs = this.#nowMs;
      waitMs = status === 200 ? sessionTtlMs / 2 : 1_000;
    }
    this.#loseLock("no renewal has succeeded within the TTL");
  }

  async #monitor(path: string, session: string): Promise<void> {
    for (let index = 0; ;) {
      const reply = await http(this.#host, `GET ${path}?consistent&index=${index}`);
      if (reply.status !== 200) return this.#loseLock(`the monitor gives up: ${errorOf(reply)}`);
      if (!reply.text.includes(session)) return this.#loseLock("the key is released");
      index = reply.index;
    }
  }

  #loseLock(saw: string): void {
    this.#cluster.log(`APP ${this.#host.name} lock: ${saw}`);
    this.#history.losses.push({ application: "lock", machine: this.#host.name, atMs: this.#nowMs, saw });
  }

  #read(subject: Subject, mode: string, cacheAgeMs = 0): void {
    const application = cacheAgeMs > 0 ? "read:max-age" : `read:${mode || "default"}`;
    const views = this.#observe({ application, subject, isWatch: false, cacheAgeMs });
    const headers = cacheAgeMs > 0 ? { "cache-control": `max-age=${cacheAgeMs / 1_000}` } : {};
    this.#repeat(readIntervalMs, async () => {
      const atMs = this.#nowMs;
      const { status, text } = await this.#send(application, `GET ${pathOf(subject)}?${mode}`, { headers });
      if (status === 200) views.push({ ...viewOf(JSON.parse(text) as Row[]), atMs });
    });
  }

  #resolve(subject: Subject, hasCache: boolean): void {
    const application = `dns:${subject}${hasCache ? ":use_cache" : ""}`;
    const views = this.#observe({ application, subject, isWatch: false, cacheAgeMs: 0 });
    this.#repeat(readIntervalMs, async () => {
      const atMs = this.#nowMs;
      const end = this.#begin(application, "read");
      const resolution = await dig(this.#cluster, this.#host, `SRV ${subject}.service.consul`);
      end(resolution === undefined ? "SERVFAIL or timeout" : undefined);
      if (resolution === undefined) return;
      const ports = resolution.answers.map((answer) => (answer.type === "SRV" ? answer.data.port : 0));
      views.push({ version: Math.max(0, ...ports), atMs });
    });
  }

  async #watch(subject: Subject, mode: string): Promise<void> {
    const application = `watch:${subject}${mode && `:${mode}`}`;
    const views = this.#observe({ application, subject, isWatch: true, cacheAgeMs: 0 });
    for (let index = 0; ;) {
      const end = this.#begin(application, "wait");
      const reply = await http(this.#host, `GET ${pathOf(subject)}?index=${index}&wait=10m&${mode}`);
      end(errorOf(reply));
      if (reply.status === 200) {
        views.push({ ...viewOf(JSON.parse(reply.text) as Row[]), atMs: this.#nowMs });
        index = reply.index;
      } else await this.#cluster.sleep(retryMs);
    }
  }

  /** Follows a subject of one row, and resumes the stream as an `EventSource` does. */
  async #follow(subject: Subject): Promise<void> {
    const application = `stream:${subject}`;
    const views = this.#observe({ application, subject, isWatch: true, cacheAgeMs: 0 });
    const headers: Record<string, string> = {};
    for (;;) {
      let rest = "";
      let reason = "";
      const read = (part: Uint8Array | string): void => {
        const blocks = (rest + textOf(part)).split("\n\n");
        rest = blocks.pop() ?? "";
        for (const block of blocks) {
          const [event, id, data = ""] = eventFields.map((field) => field.exec(block)?.[1]);
          if (id !== undefined) headers["last-event-id"] = id;
          if (event === "error") reason = data;
          if (event !== "put" && event !== "delete") continue;
          const { row = {} } = JSON.parse(data) as { row?: Row };
          views.push({ ...viewOf([row]), atMs: this.#nowMs });
        }
      };
      const end = this.#begin(application, "wait");
      const reply = await http(this.#host, `GET /v1/stream?topic=${topicOf(subject)}`, { headers, read });
      end(errorOf(reply) ?? `the stream ends ${reason}`);
      await this.#cluster.sleep(retryMs);
    }
  }

  /** Runs the step now and at random intervals, even while earlier steps hang. */
  #repeat(meanMs: number, step: () => Promise<unknown>): void {
    this.#cluster.spawn(step);
    this.#cluster.scheduler.after(this.#rng.below(2 * meanMs), undefined, () => this.#repeat(meanMs, step));
  }

  #observe(observer: Omit<Observer, "machine" | "views">): Observer["views"] {
    const views: Observer["views"] = [];
    this.#history.observers.push({ ...observer, machine: this.#host.name, views });
    return views;
  }

  async #send(application: string, line: string, sending?: Sending): Promise<Reply> {
    const end = this.#begin(application, line.startsWith("GET") ? "read" : "write");
    const reply = await http(this.#host, line, sending);
    end(errorOf(reply));
    return reply;
  }

  /** Records a request, and returns the function that ends it. */
  #begin(application: string, kind: Request["kind"]): (error: string | undefined) => void {
    const machine = this.#host.name;
    const request: Request = { application, machine, kind, startMs: this.#nowMs };
    this.#history.requests.push(request);
    return (error) => {
      request.endMs = this.#nowMs;
      request.error = error;
      this.#cluster.log(
        `APP ${machine} ${application} after ${this.#nowMs - request.startMs} ms: ${error ?? "ok"}`,
      );
    };
  }
}

const eventFields = [/^event: (.*)/mu, /^id: (.*)/mu, /^data: (.*)/mu];

function errorOf({ status, text }: Reply): string | undefined {
  return status === 200 ? undefined : `${status} ${text.trim()}`;
}
