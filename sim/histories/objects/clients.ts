/**
 * Workload for simulated and real clusters: clients write and read registers of every kind through all agents.
 *
 * A stale answer shows only if the request is short and its object quiet. So there are many objects, each write is
 * followed by a read, and a fault can send one write for each object to a deposed leader at the right moment.
 */
import type { Rng } from "../../../src/lib/rng.ts";
import { demand, fixtures, type Kind, type Reply, type Send, type Subject } from "./kinds.ts";
import { findAnomaly, type Anomaly, type ObjectHistory, type Step } from "./model.ts";

export interface ObjectWorld {
  /** Servers first. */
  readonly agentCount: number;
  readonly rng: Rng;
  nowUs(): number;
  sleep(ms: number): Promise<void>;
  send(agent: number, line: string, body?: object | string): Promise<Reply>;
}

interface Slot {
  readonly kind: Kind;
  object?: { readonly subject: Subject; readonly history: ObjectHistory; left: number } | undefined;
  isOpening: boolean;
}

const slotsPerKind = 3;
/** Each write with an unknown outcome hides later anomalies, so objects are replaced. */
const writesPerObject = 30;
const writesAfterDeletion = 3;

export class ObjectClients {
  histories: ObjectHistory[] = [];
  /** Counts the replies that tell no outcome. */
  readonly failures = new Map<string, number>();
  /** Anomalies that need no history. */
  readonly reported: Anomaly[] = [];
  readonly #world: ObjectWorld;
  readonly #slots: Slot[];
  readonly #running = new Set<Promise<unknown>>();
  #nameCount = 0;

  constructor(world: ObjectWorld, kinds: readonly Kind[]) {
    this.#world = world;
    this.#slots = kinds.flatMap((kind) =>
      Array.from({ length: slotsPerKind }, () => ({ kind, isOpening: false })),
    );
  }

  async setUp(): Promise<void> {
    for (const request of fixtures) await demand(this.#sender(0), request);
    await this.renew();
  }

  /** Replaces all objects. No request may be running. */
  async renew(agent = this.#anyAgent()): Promise<void> {
    for (const { object } of this.#slots) {
      if (object?.subject.removal !== undefined) await this.#sender(agent)(...object.subject.removal);
    }
    await Promise.all(this.#slots.map((slot) => this.#open(slot, agent)));
  }

  /** Sends up to three concurrent writes to one object. */
  race(): void {
    const { rng } = this.#world;
    const slot = this.#slots[rng.below(this.#slots.length)] as Slot;
    for (let left = 1 + rng.below(3); left > 0; left -= 1) void this.#write(slot, this.#anyAgent());
  }

  /** Writes each object once through this agent. Resolves with the replies, before the reads. */
  async writeAll(agent: number): Promise<void> {
    await Promise.all(this.#slots.map((slot) => this.#write(slot, agent)));
  }

  /** Writes each object once, each at a random time within `spanMs`. */
  async writeWithin(agent: number, spanMs: number): Promise<void> {
    const { rng, sleep } = this.#world;
    const write = (slot: Slot) => sleep(rng.below(spanMs)).then(() => this.#write(slot, agent));
    await Promise.all(this.#slots.map(write));
  }

  async readAll(agent: number): Promise<void> {
    await Promise.all(this.#slots.flatMap(({ object }) => (object ? [this.#read(object, agent)] : [])));
  }

  /** Creates one object of each kind, which has no history. */
  async openUnrecorded(agent: number): Promise<{ kind: string; subject: Subject }[]> {
    const open = async (kind: Kind) => ({
      kind: kind.name,
      subject: await kind.open(this.#sender(agent), `object-${(this.#nameCount += 1)}`),
    });
    const opened = await Promise.allSettled([...new Set(this.#slots.map(({ kind }) => kind))].map(open));
    return opened.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  }

  get runningCount(): number {
    return this.#running.size;
  }

  /** Waits for the running requests, and then reads each object. */
  async settle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
    await Promise.all(this.#slots.flatMap(({ object }) => (object ? [this.#read(object)] : [])));
  }

  /** Drops what a restore has undone: the operations since `savedUs`, unless they may have followed it. */
  rewind(savedUs: number, restore: { readonly startUs: number; readonly endUs: number }): void {
    this.histories = this.histories.filter(({ openedUs }) => openedUs <= savedUs || openedUs > restore.endUs);
    for (const history of this.histories) {
      const kept = history.operations.flatMap((one) => {
        if (one.endUs <= savedUs || one.startUs > restore.endUs) return [one];
        return one.endUs < restore.startUs ? [] : [{ ...one, isUnknown: true }];
      });
      history.operations.splice(0, Infinity, ...kept);
    }
  }

  anomalies(): readonly Anomaly[] {
    return [...this.reported, ...this.histories.flatMap((history) => findAnomaly(history) ?? [])];
  }

  #write(slot: Slot, agent: number): Promise<void> {
    const { object } = slot;
    if (object === undefined || object.left <= 0) return this.#track(this.#open(slot, agent));
    const { subject, history } = object;
    object.left = Math.min(object.left - 1, subject.isGone() ? writesAfterDeletion : Infinity);
    const writing = this.#record(history, agent, (send) => subject.write(send, this.#world.rng));
    void this.#track(writing.then(() => this.#read(object)));
    return writing;
  }

  #read({ subject, history }: NonNullable<Slot["object"]>, agent = this.#anyAgent()): Promise<void> {
    return this.#record(history, agent, (send) => subject.read(send));
  }

  async #record(history: ObjectHistory, agent: number, run: (send: Send) => Promise<Step | undefined>) {
    const startUs = this.#world.nowUs();
    let last: Reply | undefined;
    const step = await run(async (line, body) => (last = await this.#world.send(agent, line, body)));
    if (step !== undefined) history.operations.push({ ...step, agent, startUs, endUs: this.#world.nowUs() });
    if (step === undefined || step.isUnknown === true) this.#countFailure(`${last?.status} ${last?.text}`);
  }

  async #open(slot: Slot, agent: number): Promise<void> {
    if (slot.isOpening) return;
    slot.isOpening = true;
    this.#nameCount += 1;
    const name = `object-${this.#nameCount}`;
    const openedUs = this.#world.nowUs();
    try {
      const subject = await slot.kind.open(this.#sender(agent), name);
      const history = { kind: slot.kind.name, name, openedUs, initial: subject.initial, operations: [] };
      this.histories.push(history);
      slot.object = { subject, history, left: writesPerObject };
    } catch (error) {
      this.#countFailure(String(error));
    } finally {
      slot.isOpening = false;
    }
  }

  #countFailure(text: string): void {
    const key = text.replaceAll(/[\da-f-]{36}|\d+(?:\.\d+)+(?::\d+)?|object-\d+/gu, "…").slice(0, 120);
    this.failures.set(key, (this.failures.get(key) ?? 0) + 1);
  }

  #track(task: Promise<void>): Promise<void> {
    this.#running.add(task);
    return task.finally(() => this.#running.delete(task));
  }

  #sender(agent: number): Send {
    return (line, body) => this.#world.send(agent, line, body);
  }

  #anyAgent(): number {
    return this.#world.rng.below(this.#world.agentCount);
  }
}

/** Counts objects, operations, and anomalies by their name and kind. */
export function countResults(clients: ObjectClients, anomalies: readonly Anomaly[]): Record<string, number> {
  const operations = clients.histories.flatMap((one) => one.operations);
  const counts: Record<string, number> = {
    objects: clients.histories.length,
    operations: operations.length,
    "unknown outcomes": operations.filter((one) => one.isUnknown).length,
  };
  for (const { name, history } of anomalies) {
    const key = `× ${name} (${history.kind})`;
    counts[key] = (counts[key] ?? 0) + 1;
  }
  return counts;
}
