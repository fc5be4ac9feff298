/** Workload of services without an agent: renewed and abandoned leases, and external checks that the servers run. */
import type { TestNetwork } from "../harness/test-network.ts";
import { exchange, httpPort, type Exchange, type Request } from "./http.ts";
import type { Servers } from "./servers.ts";

const timeoutMs = 3_000;
const stepMs = 500;
const settleMsMax = 90_000;
const checkCount = 8;
const steady = { Node: "steady", TTL: "5s", DeregisterAfter: "1s", Service: { Name: "steady" } };

/** Makes a server run external checks. Their target is the first server of the run. */
export function monitorSettings(network: TestNetwork): string {
  return `external_checks { enabled = true allowed_networks = ["${network.address(1)}/32"] }`;
}

export class ExternalServices implements Disposable {
  readonly #servers: Servers;
  readonly #violations = new Set<string>();
  readonly #timer: ReturnType<typeof setInterval>;
  #isAbandoning = true;
  #stepCount = 0;
  #renewalCount = 0;

  /** Registers the renewed lease. Rejects if that fails. */
  static async start(servers: Servers): Promise<ExternalServices> {
    const response = await put(servers, 1, { path: "/v1/lease/register", body: steady });
    if (!isOk(response)) throw new Error(`the lease was not registered: ${JSON.stringify(response)}`);
    return new ExternalServices(servers);
  }

  private constructor(servers: Servers) {
    this.#servers = servers;
    this.#timer = setInterval(() => this.#step(), stepMs);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  /** Rejects if a renewed lease has expired, or the catalog does not settle. */
  async verify(say: (line: string) => void): Promise<void> {
    await this.#expectSettled();
    say(`${this.#renewalCount} lease renewals: ${this.#violations.size} violations`);
    if (this.#violations.size > 0) throw new Error([...this.#violations].join("; "));
  }

  /** Waits until the abandoned leases are gone, and all checks have a result; then again with a server killed. */
  async #expectSettled(): Promise<void> {
    const servers = this.#servers;
    this.#isAbandoning = false;
    await this.#settle("an abandoned lease remains", async () => {
      const nodes = await this.#read<{ readonly Node: string }[]>("/v1/catalog/nodes");
      return nodes?.every(({ Node }) => !Node.startsWith("abandoned-")) === true;
    });
    await this.#expectResults("after the faults");
    if (servers.count < 3) return;
    await servers.kill(servers.count);
    await this.#expectResults("after a monitor died");
    servers.start(servers.count);
    await servers.ready();
  }

  /** Registers the checks as critical, so that only a running monitor makes them pass. */
  async #expectResults(when: string): Promise<void> {
    const Definition = { TCP: `${this.#servers.endpoint(1).address}:${httpPort}`, Interval: "1s" };
    const Checks = Array.from({ length: checkCount }, (_, at) => ({ CheckID: `c${at}`, Definition }));
    const body = { Node: "external", Address: "external", NodeMeta: { "external-node": "true" }, Checks };
    await this.#settle(`the checks are not registered ${when}`, async () =>
      isOk(await put(this.#servers, 1, { path: "/v1/catalog/register", body })),
    );
    await this.#settle(`a check has no result ${when}`, async () => {
      const checks = await this.#read<{ readonly Status: string }[]>("/v1/health/node/external");
      return checks?.filter(({ Status }) => Status === "passing").length === checkCount;
    });
  }

  /** Renews through every server, so any leader receives a renewal. */
  #step(): void {
    const servers = this.#servers;
    this.#stepCount += 1;
    for (const number of servers.numbers()) void this.#renew(number);
    if (!this.#isAbandoning) return;
    const body = { ...steady, Node: `abandoned-${this.#stepCount}`, Service: { Name: "abandoned" } };
    void put(servers, 1 + (this.#stepCount % servers.count), { path: "/v1/lease/register", body });
  }

  async #renew(number: number): Promise<void> {
    const response = await put(this.#servers, number, { path: "/v1/lease/renew/steady/steady" });
    if (isOk(response)) this.#renewalCount += 1;
    if (response.kind === "answer" && response.status === 404)
      this.#violations.add("a renewed lease vanished");
    // The check is written again only after an expiry.
    const [check] = (await this.#read<Indexed[]>("/v1/health/node/steady?stale", number)) ?? [];
    if (check !== undefined && check.ModifyIndex !== check.CreateIndex)
      this.#violations.add("a renewed lease expired");
  }

  async #read<T>(path: string, number = 1): Promise<T | undefined> {
    const response = await send(this.#servers, number, { method: "GET", path });
    return isOk(response) ? (JSON.parse(response.body) as T) : undefined;
  }

  async #settle(violation: string, isSettled: () => Promise<boolean>): Promise<void> {
    for (
      const untilMs = performance.now() + settleMsMax;
      performance.now() < untilMs;
      await Bun.sleep(stepMs)
    )
      if (await isSettled()) return;
    this.#violations.add(violation);
  }
}

interface Indexed {
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
}

function isOk(response: Exchange): response is Exchange & { readonly kind: "answer" } {
  return response.kind === "answer" && response.status === 200;
}

function put(
  servers: Servers,
  number: number,
  { path, body }: { readonly path: string; readonly body?: object },
): Promise<Exchange> {
  return send(servers, number, { method: "PUT", path, body: body === undefined ? "" : JSON.stringify(body) });
}

function send(servers: Servers, number: number, request: Request): Promise<Exchange> {
  return exchange({ address: servers.endpoint(number).address, port: httpPort }, request, timeoutMs);
}
