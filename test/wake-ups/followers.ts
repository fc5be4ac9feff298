/** Clients that follow a route or a stream topic, and compare what they hold with a fresh read. */
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { inNamespace } from "../../src/wire/rpc/namespaces.ts";
import { streamRead } from "../../src/wire/rpc/stream-methods.ts";
import { StreamRequest, type StreamReply } from "../../src/wire/structs/stream.ts";
import type { Probe } from "./probes.ts";
import type { Answer, World } from "./world.ts";

type Copy = Awaited<ReturnType<World["copy"]>>;

/** Returns whenever its index rises, also with an equal result. */
const serviceList = "GET /v1/catalog/services";

export interface Follower {
  readonly name: string;
  /** The route or topic that it covers. */
  readonly covers: string;
  /** Number of times that the result has changed. */
  readonly changeCount: number;
  /** Sends the next request unless one is waiting. */
  resume(): void;
  /** Returns the broken promise, if any. */
  check(copy: Copy): Promise<string | undefined>;
}

/** Repeats one request, so that its response is retained. */
export class RetainedFollower implements Follower {
  readonly name: string;
  readonly covers: string;
  readonly changeCount = 0;
  readonly #world: World;
  readonly #probe: Probe;

  constructor(world: World, probe: Probe) {
    this.name = `retained ${probe.path}`;
    this.covers = probe.route;
    this.#world = world;
    this.#probe = probe;
  }

  static readonly covers = ({ path }: Probe): boolean =>
    /^\/v1\/(?:kv|health|catalog)\//u.test(path) && !path.includes("cached");

  resume(): void {
    void this.#world.send(this.#probe);
  }

  async check(): Promise<string | undefined> {
    const held = await this.#world.send(this.#probe);
    // A request with an index is not retained.
    const fresh = await this.#world.send({ ...this.#probe, path: `${this.#probe.path}&index=0` });
    if (held.status === fresh.status && held.text === fresh.text && held.index === fresh.index)
      return undefined;
    return `returns ${held.text} at ${held.index}, and not ${fresh.text} at ${fresh.index}`;
  }
}

export class RouteFollower implements Follower {
  readonly name: string;
  readonly covers: string;
  changeCount = 0;
  readonly #world: World;
  readonly #probe: Probe;
  #isWaiting = false;
  #held: Answer | undefined;
  #polled: Answer | undefined;
  #problem: string | undefined;

  constructor(world: World, probe: Probe) {
    this.name = `${probe.method} ${probe.path}`;
    this.covers = probe.route;
    this.#world = world;
    this.#probe = probe;
  }

  resume(): void {
    if (!this.#isWaiting) void this.#follow();
  }

  /** Stops at a reply without a new index, since some reads never block. */
  async #follow(): Promise<void> {
    this.#isWaiting = true;
    for (;;) {
      const before = this.#held;
      const path = `${this.#probe.path}&index=${before?.index ?? 0}`;
      const next = await this.#world.send({ ...this.#probe, path });
      this.#problem ??= this.#indexProblem("while waiting", before, next);
      this.#held = next;
      if (next.index === before?.index || next.status >= 500) break;
    }
    this.#isWaiting = false;
  }

  async check(copy: Copy): Promise<string | undefined> {
    const fresh = await copy.send(this.#probe);
    const before = this.#polled;
    this.#polled = fresh;
    if (before !== undefined && !this.#isSame(before, fresh)) this.changeCount += 1;
    if (this.#held === undefined || !this.#isSame(this.#held, fresh))
      return `was not woken:\n  holds ${this.#held?.text}\n  fresh ${fresh.text}`;
    if (this.covers === serviceList && this.#held.index !== fresh.index)
      return `waits at index ${this.#held.index}, which has risen to ${fresh.index}`;
    return this.#problem ?? this.#indexProblem("between two polls", before, fresh);
  }

  #indexProblem(when: string, before: Answer | undefined, after: Answer): string | undefined {
    // A refusal has no index to wait on.
    if (!before?.index || !after.index || after.status === 403) return undefined;
    const isChanged = !this.#isSame(before, after);
    // The index of user events is a hash of the last one.
    const isOrdered = this.covers !== "GET /v1/event/list";
    if (isOrdered && after.index < before.index)
      return `fell from index ${before.index} to ${after.index} ${when}`;
    if (isChanged && after.index === before.index)
      return `changed at the same index ${after.index} ${when}:\n  from ${before.text}\n  to   ${after.text}`;
    return undefined;
  }

  #isSame(a: Answer, b: Answer): boolean {
    if (a.status !== b.status) return false;
    if (a.text === b.text) return true;
    // Coordinates change all the time, so a new order by distance wakes nobody. A service's tags are a set.
    const isUnordered = this.#probe.path.includes("near=") || this.covers === serviceList;
    return isUnordered && unordered(a.text) === unordered(b.text);
  }
}

function unordered(text: string): string {
  return JSON.stringify(JSON.parse(text), (_, value: unknown) =>
    Array.isArray(value) ? value.map((item) => JSON.stringify(item)).sort() : value,
  );
}

export class StreamFollower implements Follower {
  readonly name: string;
  readonly covers: string;
  changeCount = 0;
  readonly #rpc: Rpc;
  readonly #namespace: string;
  readonly #rows = new Map<string, string>();
  #isStarted = false;
  #last = "";

  constructor(rpc: Rpc, topic: string, namespace: string) {
    this.#namespace = namespace;
    this.name = `stream of ${topic}`;
    this.covers = topic;
    this.#rpc = rpc;
  }

  resume(): void {
    if (!this.#isStarted) void this.#follow();
    this.#isStarted = true;
  }

  async #follow(): Promise<void> {
    for (let reply = await this.#read(this.#rpc, {}); ;) {
      applyEvents(this.#rows, reply);
      const { Index: MinQueryIndex, Epoch } = reply;
      reply = await this.#read(this.#rpc, { Resume: true, IsConnected: true, MinQueryIndex, Epoch });
    }
  }

  #read(rpc: Rpc, options: Partial<StreamRequest>): Promise<StreamReply> {
    const Topics = [utf8ByteString(this.covers)];
    return rpc.call(
      inNamespace(streamRead, this.#namespace),
      StreamRequest.make({ Datacenter: "dc1", Token: rootSecret, Topics, ...options }),
    );
  }

  async check({ server }: Copy): Promise<string | undefined> {
    const rows = new Map<string, string>();
    applyEvents(rows, await this.#read(server, {}));
    // Transitions and activity are only added, while the histories drop old ones.
    const retained = [...this.#rows].filter(
      ([key]) => rows.has(key) || !/^(?:transitions|activity)/u.test(this.covers),
    );
    const [held, fresh = ""] = [retained, [...rows]].map((all) => all.map(String).sort().join("\n"));
    if (fresh !== this.#last) this.changeCount += 1;
    this.#last = fresh;
    return held === fresh ? undefined : `missed a change:\n  holds ${held}\n  fresh ${fresh}`;
  }
}

function applyEvents(rows: Map<string, string>, { Snapshot, Events }: StreamReply): void {
  if (Snapshot) rows.clear();
  for (const { Data } of Events ?? []) {
    const { kind, key, node, row } = JSON.parse(Data) as Record<string, unknown>;
    const id = JSON.stringify([kind, node, key]);
    if (row === undefined) rows.delete(id);
    else rows.set(id, JSON.stringify(row));
  }
}
