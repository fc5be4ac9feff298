/** The applications of an outage. One client agent writes and registers; another watches and holds the locks. */
import { assert, must } from "../../../src/lib/assert.ts";
import { leaderOf } from "../../cluster/convergence.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { http, type Reply } from "../http.ts";
import { Progress } from "./progress.ts";

const tickMs = 1_000;
/** The default of Consul's lock library. */
const sessionTtlMs = 15_000;

export class Applications {
  readonly writes = new Progress();
  readonly watches = new Progress();
  readonly registrations = new Progress();
  failedRequests = 0;
  readonly #cluster: SimCluster;
  readonly #writer: SimHost;
  readonly #watcher: SimHost;
  /** Each holds the key that is named after it. */
  readonly #sessions: string[] = [];
  readonly #expired = new Set<string>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#writer = cluster.client;
    this.#watcher = must(cluster.hosts.at(-1), "the cluster has hosts");
  }

  /** Registers a service that never changes, starts the watch, and takes a lock with a TTL and one without. */
  async start(): Promise<void> {
    await this.#send(this.#watcher, "PUT /v1/agent/service/register", { Name: "steady" });
    this.#cluster.spawn(() => this.#watch());

    await this.#lock({});
    const session = await this.#lock({ TTL: `${sessionTtlMs}ms` });
    this.#cluster.spawn(() => this.#renew(session));
  }

  /** Sends a write and a registration, even while earlier ones hang, and passes `tickMs`. */
  tick(): void {
    const cluster = this.#cluster;
    const service = { Name: "changing", Tags: [String(this.registrations.send(this.#nowMs))] };
    cluster.spawn(() => this.#write());
    cluster.spawn(() => this.#send(this.#writer, "PUT /v1/agent/service/register", service));
    cluster.pass(tickMs / 2);

    cluster.spawn(() => this.#inspectCatalog());
    cluster.pass(tickMs / 2);
  }

  runFor(durationMs: number): void {
    for (let ms = 0; ms < durationMs; ms += tickMs) this.tick();
  }

  /** Counts the locks that their holder gave up, or that the servers do not confirm. */
  async countLostLocks(): Promise<number> {
    const { text } = await http(this.#watcher, "GET /v1/kv/locks/?recurse");
    const isLost = (id: string): boolean => this.#expired.has(id) || !text.includes(`"Session":"${id}"`);
    return this.#sessions.filter(isLost).length;
  }

  get #nowMs(): number {
    return this.#cluster.scheduler.nowMs;
  }

  async #write(): Promise<void> {
    const version = this.writes.send(this.#nowMs);
    this.watches.send(this.#nowMs);
    const { status } = await this.#send(this.#writer, "PUT /v1/kv/version", String(version));
    if (status === 200) this.writes.arrive(version, this.#nowMs);
  }

  async #watch(): Promise<void> {
    for (let index = 0; ;) {
      const reply = await this.#send(this.#watcher, `GET /v1/kv/version?raw&index=${index}&wait=1m`);
      if (reply.status === 200) this.watches.arrive(Number(reply.text), this.#nowMs);
      if (isFailure(reply)) await this.#cluster.sleep(tickMs);
      else index = reply.index;
    }
  }

  /** Reads at the leader, so that the result does not depend on a client agent's reads. */
  async #inspectCatalog(): Promise<void> {
    const leader = leaderOf(this.#cluster.servers);
    const reply = leader && (await http(leader, "GET /v1/catalog/services?stale"));
    if (reply?.status !== 200) return;

    const { steady, changing } = JSON.parse(reply.text) as { steady?: string[]; changing?: string[] };
    if (steady && changing) this.registrations.arrive(Number(changing[0]), this.#nowMs);
  }

  async #lock(session: object): Promise<string> {
    const created = await this.#send(this.#watcher, "PUT /v1/session/create", session);
    const { ID } = JSON.parse(created.text) as { ID: string };
    const { text } = await this.#send(this.#watcher, `PUT /v1/kv/locks/${ID}?acquire=${ID}`);
    assert(text.trim() === "true", "a healthy cluster grants a free lock");
    this.#sessions.push(ID);
    return ID;
  }

  /** Gives up once a renewal fails a TTL after the last success. */
  async #renew(session: string): Promise<void> {
    for (let renewedMs = this.#nowMs; this.#nowMs - renewedMs <= sessionTtlMs;) {
      const { status } = await this.#send(this.#watcher, `PUT /v1/session/renew/${session}`);
      if (status === 200) renewedMs = this.#nowMs;
      await this.#cluster.sleep(status === 200 ? sessionTtlMs / 2 : tickMs);
    }
    this.#expired.add(session);
  }

  async #send(host: SimHost, line: string, body?: string | object): Promise<Reply> {
    const reply = await http(host, line, { body });
    this.#cluster.log(`APP ${host.name} ${line}: ${reply.status} ${reply.text.trim()}`);
    if (isFailure(reply)) this.failedRequests += 1;
    return reply;
  }
}

function isFailure({ status }: Reply): boolean {
  return status !== 200 && status !== 404;
}
