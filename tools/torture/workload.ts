/**
 * Torture workload: clients that read and write a few keys concurrently, and clients that contend for locks.
 *
 * Keys are retired after some operations, so that each key's history stays short enough to check. Every value is unique
 * and names its writer.
 */
import type { Rng } from "../../src/lib/rng.ts";
import type { Action, Operation, ReadMode } from "../../sim/histories/history.ts";
import { exchange, httpPort } from "./http.ts";
import { lockPrefix } from "../../sim/histories/check-history.ts";
import type { Endpoint, Recorder } from "./recorder.ts";

const keysAtOnce = 4;
const operationsPerKey = 120;
const operationsPerLock = 80;
const thinkMs = 8;
const holdMs = 20;
const sessionTimeoutMs = 3_000;
/** Avoids a tight loop on a server that fails immediately. */
const refusedMs = 50;

export interface WorkloadDeps {
  readonly recorder: Recorder;
  readonly rng: Rng;
  readonly clients: number;
  readonly lockClients: number;
  /** Returns the servers from which clients choose. */
  endpoints(): readonly Endpoint[];
}

/** Node of the lock sessions. */
const lockNode = "torture";

/** Registers the node for the lock sessions. Rejects on failure. */
export async function registerLockNode({ address }: Endpoint): Promise<void> {
  const body = JSON.stringify({ Node: lockNode, Address: "192.0.2.1" });
  const request = { method: "PUT", path: "/v1/catalog/register", body } as const;
  const outcome = await exchange({ address, port: httpPort }, request, sessionTimeoutMs);
  if (outcome.kind !== "answer" || outcome.status !== 200)
    throw new Error(`the node of the locks could not be registered: ${JSON.stringify(outcome)}`);
}

/** A running workload. */
export interface Workload {
  /** Waits for every client to finish its current operation. */
  stop(): Promise<void>;
}

/** Starts the clients. */
export function startWorkload(deps: WorkloadDeps): Workload {
  const state = { isStopped: false };
  const keys = new KeySpace("k/", operationsPerKey);
  const locks = new KeySpace(lockPrefix, operationsPerLock);
  const running: Promise<void>[] = [];
  for (let client = 1; client <= deps.clients; client += 1) {
    const one = new KeyClient(deps, { client, keys });
    running.push(repeat(state, () => one.step()));
  }
  for (let n = 1; n <= deps.lockClients; n += 1) {
    const one = new LockClient(deps, { client: deps.clients + n, keys: locks });
    running.push(repeat(state, () => one.step()));
  }
  return {
    stop: async () => {
      state.isStopped = true;
      await Promise.all(running);
    },
  };
}

async function repeat(state: { readonly isStopped: boolean }, step: () => Promise<void>): Promise<void> {
  while (!state.isStopped) await step();
}

/** The active keys. Each is replaced after a number of uses. */
class KeySpace {
  readonly #prefix: string;
  readonly #usesMax: number;
  readonly #slots: { key: string; uses: number }[] = [];
  #made = 0;

  constructor(prefix: string, usesMax: number) {
    this.#prefix = prefix;
    this.#usesMax = usesMax;
  }

  /** Returns the key for the next operation on a slot. */
  use(slot: number): string {
    const found = this.#slots[slot];
    if (found !== undefined && found.uses < this.#usesMax) {
      found.uses += 1;
      return found.key;
    }
    this.#made += 1;
    const made = { key: `${this.#prefix}${this.#made}`, uses: 1 };
    this.#slots[slot] = made;
    return made.key;
  }
}

interface Identity {
  readonly client: number;
  readonly keys: KeySpace;
}

/** Reads in every consistency mode, and writes with and without CAS. */
class KeyClient {
  readonly #deps: WorkloadDeps;
  readonly #me: Identity;
  readonly #rng: Rng;
  /** Last index seen, by key. */
  readonly #seen = new Map<string, number>();
  #writes = 0;

  constructor(deps: WorkloadDeps, me: Identity) {
    this.#deps = deps;
    this.#me = me;
    this.#rng = deps.rng.fork(`client ${me.client}`);
  }

  async step(): Promise<void> {
    const key = this.#me.keys.use(this.#rng.below(keysAtOnce));
    const { client } = this.#me;
    const { recorder } = this.#deps;
    const operation = await recorder.operate(pick(this.#deps, this.#rng, this.#me.client), {
      client,
      key,
      action: this.#action(key),
    });
    if (operation.result.kind === "read") this.#remember(key, operation);
    await Bun.sleep(operation.result.kind === "failed" ? refusedMs : this.#rng.below(thinkMs));
  }

  #remember(key: string, { result }: Operation): void {
    if (result.kind !== "read") return;
    if (this.#seen.size > 4 * keysAtOnce) this.#seen.clear();
    this.#seen.set(key, result.seen?.modifyIndex ?? 0);
  }

  #action(key: string): Action {
    const die = this.#rng.below(100);
    const index = this.#seen.get(key);
    if (die < 42) return { kind: "get", mode: this.#mode() };
    if (die < 46) return { kind: "delete" };
    if (die < 50 && index !== undefined && index > 0) return { kind: "delete-cas", index };
    if (die < 75 && index !== undefined) return { kind: "cas", value: this.#value(), index };
    return { kind: "put", value: this.#value() };
  }

  #mode(): ReadMode {
    const die = this.#rng.below(10);
    if (die < 4) return "consistent";
    return die < 8 ? "default" : "stale";
  }

  #value(): string {
    this.#writes += 1;
    return `${this.#me.client}.${this.#writes}`;
  }
}

/** Acquires a lock, holds it briefly, then releases it or destroys its session. */
class LockClient {
  readonly #deps: WorkloadDeps;
  readonly #me: Identity;
  readonly #rng: Rng;
  #held: { readonly key: string; readonly session: string } | undefined;
  #count = 0;

  constructor(deps: WorkloadDeps, me: Identity) {
    this.#deps = deps;
    this.#me = me;
    this.#rng = deps.rng.fork(`client ${me.client}`);
  }

  async step(): Promise<void> {
    const key = this.#me.keys.use(0);
    if (this.#held?.key !== key) this.#held = await this.#openSession(key);
    if (this.#held === undefined) return Bun.sleep(refusedMs);
    const { session } = this.#held;
    const taken = await this.#operate(key, { kind: "acquire", session, value: this.#value() });
    if (this.#rng.chance(1, 3)) await this.#operate(key, { kind: "get", mode: "consistent" });
    if (taken.kind === "unknown") {
      // The holder is now unknown; destroying the session resolves that.
      this.#held = undefined;
      await this.#operate(key, { kind: "destroy", session });
    } else if (taken.kind === "written" && taken.succeeded) {
      await Bun.sleep(this.#rng.below(holdMs));
      if (this.#rng.chance(1, 10)) {
        this.#held = undefined;
        await this.#operate(key, { kind: "destroy", session });
      } else {
        await this.#operate(key, { kind: "release", session, value: this.#value() });
      }
    }
    await Bun.sleep(taken.kind === "failed" ? refusedMs : this.#rng.below(holdMs));
  }

  async #operate(key: string, action: Action): Promise<Operation["result"]> {
    const { recorder } = this.#deps;
    const requested = { client: this.#me.client, key, action };
    return (await recorder.operate(pick(this.#deps, this.#rng, this.#me.client), requested)).result;
  }

  /**
   * Creates a session without checks on a non-member node, so that only its owner ends it. Autopilot removes a server
   * that stays down, and its node's sessions with it.
   */
  async #openSession(key: string): Promise<{ readonly key: string; readonly session: string } | undefined> {
    const { address } = pick(this.#deps, this.#rng, this.#me.client);
    const body = JSON.stringify({ Name: key, Node: lockNode, NodeChecks: [], LockDelay: "0s" });
    const request = { method: "PUT", path: "/v1/session/create", body } as const;
    const outcome = await exchange({ address, port: httpPort }, request, sessionTimeoutMs);
    if (outcome.kind !== "answer" || outcome.status !== 200) return undefined;
    return { key, session: (JSON.parse(outcome.body) as { readonly ID: string }).ID };
  }

  #value(): string {
    this.#count += 1;
    return `${this.#me.client}.${this.#count}`;
  }
}

/** Prefers the client's own server, so that in a partition each side has clients that are not blocked on the other. */
function pick({ endpoints }: WorkloadDeps, rng: Rng, client: number): Endpoint {
  const all = endpoints();
  const one = all[rng.chance(4, 5) ? client % all.length : rng.below(all.length)];
  if (one === undefined) throw new Error("there is no server to ask");
  return one;
}
