/**
 * KV clients that record a history for the linearizability checker.
 *
 * They call servers as the HTTP API does. Each value is written only once, so it identifies its write. Keys are retired
 * after some operations to keep each history short enough to check.
 */
import * as codes from "../../src/domain/errors/codes.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { messageOf } from "../../src/lib/errors.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { kvsApply, kvsGet } from "../../src/wire/rpc/methods.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { DirEntry, KeyRequest, type IndexedDirEntries, type KvOp } from "../../src/wire/kv/structs.ts";
import type { Action, Operation, ReadMode, Result } from "../histories/history.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";

const keysAtOnce = 3;
const operationsPerKey = 60;
/** Client timeout; the operation's outcome is then unknown. */
const timeoutMs = 12_000;
const refusedMs = 200;
const datacenter = "dc1";

export interface KvClientsDeps {
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly servers: readonly SimHost[];
  readonly count: number;
  readonly thinkMs: number;
  /** ACL token secret; "" if ACLs are disabled. */
  readonly secret: string;
  /** Injected bug: the server answers default reads from its local state. */
  servesReadsLocally(host: SimHost): boolean;
  readonly log: (line: string) => void;
}

/** All clients of a run. */
export class KvClients {
  readonly operations: Operation[] = [];
  readonly #deps: KvClientsDeps;
  readonly #keys: { key: string; uses: number }[] = [];
  #keyCount = 0;
  #writeCount = 0;
  #isStopped = false;
  #busyCount = 0;

  constructor(deps: KvClientsDeps) {
    this.#deps = deps;
    for (let client = 0; client < deps.count; client += 1) {
      const rng = deps.rng.fork(`client ${client}`);
      this.#next({ client, rng, seen: new Map() }, rng.below(1_000));
    }
  }

  /** Stops issuing operations; those in flight complete. */
  stop(): void {
    this.#isStopped = true;
  }

  get isIdle(): boolean {
    return this.#isStopped && this.#busyCount === 0;
  }

  #next(me: Client, delayMs: number): void {
    this.#deps.scheduler.after(1 + delayMs, undefined, () => {
      if (!this.#isStopped) this.#operate(me);
    });
  }

  #operate(me: Client): void {
    const { scheduler, servers, thinkMs } = this.#deps;
    const { client, rng, seen } = me;
    const host = servers[rng.chance(4, 5) ? client % servers.length : rng.below(servers.length)];
    const key = this.#key(rng.below(keysAtOnce));
    const action = this.#action(rng, seen.get(key));
    const startUs = scheduler.nowMs * 1_000;
    const incarnation = host?.incarnation ?? 0;
    this.#busyCount += 1;
    let isOver = false;
    const done = (result: Result): void => {
      if (isOver) return;
      isOver = true;
      this.#busyCount -= 1;
      const endUs = scheduler.nowMs * 1_000;
      const server = (host?.index ?? 0) + 1;
      const operation = {
        kind: "operation",
        client,
        server,
        incarnation,
        key,
        action,
        startUs,
        endUs,
        result,
      } as const;
      this.operations.push(operation);
      this.#deps.log(
        `client ${client} at ${server}: ${key} ${JSON.stringify(action)} → ${JSON.stringify(result)}`,
      );
      if (result.kind === "read") seen.set(key, result.seen?.modifyIndex ?? 0);
      this.#next(me, result.kind === "failed" ? refusedMs : rng.below(thinkMs));
    };
    scheduler.after(timeoutMs, undefined, () => done({ kind: "unknown", why: "the request timed out" }));
    const rpc = host?.core?.rpc;
    if (host === undefined || rpc === undefined)
      return scheduler.after(1, undefined, () => done({ kind: "failed", why: "connection refused" }));
    const { reads } = host;
    const name = action.kind === "get" ? `${action.mode} ${key}` : undefined;
    // An HTTP thread responds even while the main thread is stalled.
    const repeated = name === undefined ? undefined : reads?.find(name);
    if (repeated !== undefined) return scheduler.after(1, undefined, () => done(repeated));
    scheduler.after(1, host.life, () => {
      const isDirty = this.#deps.servesReadsLocally(host);
      const send = (through: Rpc): Promise<Result> =>
        sendRequest(through, { key, action, isDirty, secret: this.#deps.secret });
      const response = name === undefined || reads === undefined ? send(rpc) : reads.read(name, send);
      // The response leaves the host immediately and survives a later crash.
      const onResponse = (result: Result): void => scheduler.after(1, undefined, () => done(result));
      response.then(onResponse, (error: unknown) => onResponse(toFailure(error)));
    });
  }

  #key(slot: number): string {
    const found = this.#keys[slot];
    if (found !== undefined && found.uses < operationsPerKey) {
      found.uses += 1;
      return found.key;
    }
    this.#keyCount += 1;
    const made = { key: `k/${this.#keyCount}`, uses: 1 };
    this.#keys[slot] = made;
    return made.key;
  }

  #action(rng: Rng, index: number | undefined): Action {
    const die = rng.below(100);
    if (die < 45) return { kind: "get", mode: modeOf(rng) };
    if (die < 49) return { kind: "delete" };
    if (die < 53 && index !== undefined && index > 0) return { kind: "delete-cas", index };
    this.#writeCount += 1;
    const value = String(this.#writeCount);
    if (die < 78 && index !== undefined) return { kind: "cas", value, index };
    return { kind: "put", value };
  }
}

interface ClientRequest {
  readonly key: string;
  readonly action: Action;
  readonly isDirty: boolean;
  readonly secret: string;
}

async function sendRequest(
  rpc: Rpc,
  { key, action, isDirty, secret: Token }: ClientRequest,
): Promise<Result> {
  const Key = utf8ByteString(key);
  if (action.kind === "get") {
    const request = KeyRequest.make({
      Datacenter: datacenter,
      Key,
      Token,
      AllowStale: action.mode === "stale" || (action.mode === "default" && isDirty),
      RequireConsistent: action.mode === "consistent",
    });
    return toRead(await rpc.call(kvsGet, request));
  }
  const Value = "value" in action ? new TextEncoder().encode(action.value) : null;
  const ModifyIndex = "index" in action ? action.index : 0;
  const Op = opOf(action);
  const DirEnt = DirEntry.make({ Key, Value, ModifyIndex });
  const applied = await rpc.call(kvsApply, {
    Datacenter: datacenter,
    Op,
    DirEnt,
    Token,
    TTL: 0,
    ReturnsIndex: false,
    Stamp: null,
    IdempotencyKey: "",
    Idempotency: null,
  });
  return { kind: "written", succeeded: Op === "set" || Op === "delete" || applied !== false };
}

interface Client {
  readonly client: number;
  readonly rng: Rng;
  /** Last seen modify index, by key. */
  readonly seen: Map<string, number>;
}

function modeOf(rng: Rng): ReadMode {
  const die = rng.below(10);
  if (die < 3) return "consistent";
  return die < 8 ? "default" : "stale";
}

function opOf({ kind }: Action): KvOp {
  return kind === "cas" || kind === "delete" || kind === "delete-cas" ? kind : "set";
}

function toRead({ Entries }: IndexedDirEntries): Result {
  const row = Entries?.[0];
  if (row === undefined) return { kind: "read" };
  return {
    kind: "read",
    seen: {
      value: new TextDecoder().decode(row.Value ?? new Uint8Array()),
      modifyIndex: row.ModifyIndex,
      createIndex: row.CreateIndex,
      lockIndex: row.LockIndex,
      session: row.Session,
    },
  };
}

/** Only "no leader" guarantees that nothing was proposed. Any other error leaves the outcome unknown. */
function toFailure(error: unknown): Result {
  const why = messageOf(error);
  return { kind: why === codes.noLeader.text ? "failed" : "unknown", why };
}
