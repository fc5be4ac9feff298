/** The load of an ordinary day. It counts errors and goes on, because a starved agent may fail requests. */
import { messageOf } from "../../src/lib/errors.ts";
import type { CheckedServices, ProbeKind } from "../../tools/soak/checked-services.ts";
import { jsonOf } from "../support/cluster.ts";
import { queryUdp } from "../support/dns-queries.ts";
import { HttpClient } from "../support/http-client.ts";
import { appToken, checkOperation, nameCount, range, type Datacenter } from "./datacenter.ts";

const checkCounts: readonly (readonly [ProbeKind | "ttl", number])[] = [
  ["http", 3],
  ["httpByName", 3],
  ["httpLarge", 1],
  ["httpChanging", 1],
  ["https", 1],
  ["httpsUnverified", 1],
  ["tcp", 4],
  ["grpc", 2],
  ["script", 2],
  ["ttl", 2],
];
const watchedKeyCount = 10;
const loggedErrorsMax = 3;
const metricsPath = "/v1/agent/metrics?format=prometheus";

export class Application implements Disposable {
  readonly counts = { requests: 0, wakeUps: 0, errors: 0 };
  readonly datacenter: Datacenter;
  readonly #cleanup = new DisposableStack();
  readonly #http: HttpClient;
  /** Accepts gzip, as Go's watchers and Prometheus do. */
  readonly #gzipHttp: HttpClient;

  constructor(datacenter: Datacenter) {
    const headers = { "X-Consul-Token": appToken, "Accept-Encoding": "gzip" };
    this.datacenter = datacenter;
    this.#http = datacenter.client.http.withToken(appToken);
    this.#gzipHttp = this.#cleanup.use(new HttpClient(datacenter.client.url, headers));
  }

  async start({ probes }: CheckedServices): Promise<void> {
    const { client, server } = this.datacenter;
    const http = this.#http;

    for (const [kind, count] of checkCounts) {
      const Check = kind === "ttl" ? { ttl: "60s" } : { ...probes[kind], interval: "10s" };
      for (const Name of range(count).map((at) => `${kind}-${at}`)) {
        await http.put("/v1/agent/service/register", { Name, Port: 8080, Tags: ["v1"], Check });
        if (kind === "ttl") this.#every(10_000, () => http.put(`/v1/agent/check/pass/service:${Name}`));
      }
    }

    const session = { TTL: "60s", Checks: [], NodeChecks: [] };
    const { ID } = await jsonOf<{ ID: string }>(http.put("/v1/session/create", session));
    await http.put(`/v1/kv/app/leader?acquire=${ID}`, 1);
    this.#every(15_000, () => http.put(`/v1/session/renew/${ID}`));

    for (const at of range(nameCount)) void this.#watch(`/v1/health/service/s${at}?passing`);
    for (const at of range(watchedKeyCount)) void this.#watch(`/v1/kv/app/${at}`);
    this.#every(10_000, (turn) => this.#change(turn));

    this.#every(200, (turn) => queryUdp(client, `s${turn % nameCount}.service.consul`, "A"));
    this.#every(1_000, (turn) => http.get(`/v1/kv/app/${turn % nameCount}`));
    this.#every(15_000, () => this.#gzipHttp.get(metricsPath));
    this.#every(15_000, () => server.http.get(metricsPath));
  }

  async countFailingChecks(): Promise<number> {
    const checks = await jsonOf<Record<string, { Status: string }>>(this.#http.get("/v1/agent/checks"));
    return Object.values(checks).filter(({ Status }) => Status !== "passing").length;
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }

  /** Fails an instance, restores it, and writes a key, in turn. */
  #change(turn: number): Promise<unknown> {
    const { http } = this.datacenter.server;
    if (turn % 3 === 2) return http.put(`/v1/kv/app/${turn % watchedKeyCount}`, turn);

    const service = `s${Math.floor(turn / 3) % nameCount}`;
    return http.put("/v1/txn", [checkOperation("host-0", service, turn % 3 === 0 ? "critical" : "passing")]);
  }

  /** Starts at a random phase, so that no program always runs right after another. */
  #every(periodMs: number, send: (turn: number) => Promise<unknown>): void {
    let turn = 0;
    const tick = (): void => {
      timer = setTimeout(tick, periodMs);
      this.counts.requests += 1;
      send(turn).catch((error: unknown) => this.#fail(error));
      turn += 1;
    };

    let timer = setTimeout(tick, Math.random() * periodMs);
    this.#cleanup.defer(() => clearTimeout(timer));
  }

  /** Never rejects. */
  async #watch(path: string): Promise<void> {
    let index = "0";
    while (!this.#cleanup.disposed) {
      try {
        const reply = await this.#gzipHttp.wait(path, index);
        if (index !== "0") this.counts.wakeUps += 1;
        index = reply.index;
      } catch (error) {
        this.#fail(error);
        await Bun.sleep(1_000);
      }
    }
  }

  #fail(error: unknown): void {
    if (this.#cleanup.disposed) return;
    this.counts.errors += 1;
    if (this.counts.errors <= loggedErrorsMax) console.error(messageOf(error));
  }
}
