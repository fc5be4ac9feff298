/**
 * HTTP clients of fair locks, a semaphore, two work queues and a counter, for the simulator and the torture run.
 *
 * Their sessions have no TTL and no checks, and end only when their client destroys them. Two clients that believe at
 * once that they hold a lock are therefore a violation, however long either was cut off.
 */
import type { Rng } from "../../src/lib/rng.ts";
import type { CoordinationRecord } from "./coordination.ts";
import { JobClients } from "./job-clients.ts";

export interface CoordinationReply {
  readonly body: string;
  /** `X-Proconsul-Index`. */
  readonly index: number;
}

export interface CoordinationTransport {
  /** Sends one request below `/v1/` to any agent. Returns `undefined` unless it has status 200 within a few seconds. */
  send(method: "GET" | "PUT", path: string, body?: string): Promise<CoordinationReply | undefined>;
  sleep(ms: number): Promise<void>;
  nowMs(): number;
}

const Node = "coordination";
const thinkMs = 200;
const slots = 2;
/** Time for the clients to finish their work after `stop`. */
const finishMs = 90_000;

export class CoordinationClients {
  readonly record: CoordinationRecord;
  readonly #transport: CoordinationTransport;
  readonly #rng: Rng;
  readonly #running: Promise<unknown>;
  #stoppedMs = Infinity;
  #eventCount = 0;

  constructor(transport: CoordinationTransport, rng: Rng) {
    this.#transport = transport;
    this.#rng = rng;
    const jobs = new JobClients({
      rng: rng.fork("jobs"),
      send: async (method, path, body) => (await transport.send(method, path, body))?.body,
      retry: (path, body) => this.#retry(path, body),
      think: (times) => this.#think(times),
      createSession: () => this.#createSession(),
      isStopped: () => this.#stoppedMs !== Infinity,
    });
    this.record = {
      holds: [],
      arrivals: new Map(),
      pushes: [],
      deliveries: [],
      sums: [],
      finalSum: undefined,
      jobs: jobs.record,
    };
    const steps = [
      ...[1, 1, 1, Infinity, Infinity].map((limit) => () => this.#lock("c/lock", limit)),
      ...Array.from({ length: slots + 2 }, () => () => this.#lock("c/semaphore", slots)),
      ...[1, 2].flatMap(() => [() => this.#add(), () => this.#work()]),
      () => this.#push(),
      () => this.#observe(),
    ];
    this.#running = this.#retry("catalog/register", JSON.stringify({ Node, Address: "127.0.0.1" })).then(() =>
      Promise.all([...steps.map((step) => this.#repeat(step)), jobs.run()]),
    );
  }

  /** Lets every waiter get its lock, and drains the queues. Rejects if that takes too long. */
  async stop(): Promise<void> {
    this.#stoppedMs = this.#transport.nowMs();
    await this.#running;
    // The drain takes as long as the backlog needs.
    while (await this.#work()) this.#stoppedMs = this.#transport.nowMs();
    this.record.finalSum = Number(await this.#retry("kv/c/counter?add=0"));
  }

  async #repeat(step: () => Promise<unknown>): Promise<void> {
    while (this.#stoppedMs === Infinity) {
      await step();
      await this.#think();
    }
  }

  #think(times = 1): Promise<void> {
    if (this.#transport.nowMs() > this.#stoppedMs + finishMs)
      throw new Error("liveness: a coordination client did not finish");
    return this.#transport.sleep(1 + times * this.#rng.below(thinkMs));
  }

  async #retry(path: string, body?: string): Promise<string> {
    for (;;) {
      const reply = await this.#transport.send("PUT", path, body);
      if (reply !== undefined) return reply.body;
      await this.#think();
    }
  }

  async #createSession(): Promise<string> {
    const body = JSON.stringify({ Node, NodeChecks: [], LockDelay: "100ms" });
    return (JSON.parse(await this.#retry("session/create", body)) as { ID: string }).ID;
  }

  async #lock(key: string, limit: number): Promise<void> {
    const session = await this.#createSession();
    const mode = limit === 1 ? "" : limit === Infinity ? "&shared" : `&limit=${limit}`;
    const startMs = this.#transport.nowMs();
    // A short wait races with the grant.
    let isUninterrupted = this.#rng.chance(3, 4);
    const acquire = (wait: string) =>
      this.#transport.send("PUT", `kv/${key}?acquire=${session}&queue=${wait}${mode}`);
    let reply = await acquire(isUninterrupted ? "5m" : "100ms");
    for (; reply?.body.trim() !== "true"; reply = await acquire("5m")) {
      isUninterrupted = false;
      await this.#think();
    }
    const hold = {
      key,
      session,
      limit,
      token: reply.index,
      isUninterrupted,
      waitedMs: this.#transport.nowMs() - startMs,
    };
    const from = (this.#eventCount += 1);
    await this.#think();
    this.record.holds.push({ ...hold, from, until: (this.#eventCount += 1) });
    if (this.#rng.chance(4, 5)) await this.#transport.send("PUT", `kv/${key}?release=${session}`);
    await this.#retry(`session/destroy/${session}`);
  }

  async #observe(): Promise<void> {
    const { arrivals, holds } = this.record;
    const reply = await this.#transport.send("GET", "locks/c/?recurse&stale");
    const locks = JSON.parse(reply?.body ?? "[]") as { Waiters: { Session: string; Index: number }[] }[];
    for (const { Session, Index } of locks.flatMap(({ Waiters }) => Waiters)) {
      // A delayed request can queue a session again after its release.
      if (Index > (holds.findLast(({ session }) => session === Session)?.token ?? Infinity)) continue;
      arrivals.set(Session, (arrivals.get(Session) ?? new Set<number>()).add(Index));
    }
  }

  async #add(): Promise<void> {
    const reply = await this.#transport.send("PUT", "kv/c/counter?add=1");
    this.record.sums.push(reply && Number(reply.body));
  }

  async #push(): Promise<void> {
    const reply = await this.#transport.send("PUT", "kv/c/queue/?sequence", String((this.#eventCount += 1)));
    if (reply !== undefined) this.record.pushes.push(JSON.parse(reply.body) as string);
    await this.#think();
  }

  /** Returns false if the queue was empty. Some workers end their session without an acknowledgement. */
  async #work(): Promise<boolean> {
    const session = await this.#createSession();
    const [item] = JSON.parse(await this.#retry(`queue/claim/c/queue/?session=${session}&wait=1s`)) as {
      Key: string;
      Value: string;
    }[];
    if (item !== undefined) {
      const ack = this.#rng.chance(1, 5) ? "unsent" : await this.#acknowledge(item.Key, session);
      this.record.deliveries.push({ key: item.Key, value: item.Value, ack });
    }
    await this.#retry(`session/destroy/${session}`);
    return item !== undefined;
  }

  async #acknowledge(key: string, session: string): Promise<"true" | "false" | "unknown"> {
    const reply = await this.#transport.send("PUT", `queue/ack/${key}?session=${session}`);
    if (reply === undefined) return "unknown";
    return reply.body.trim() === "true" ? "true" : "false";
  }
}
