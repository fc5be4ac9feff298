/** One server with namespaces, mirrors and the leader's routines that write keys. Records its log. */
import { Server } from "../../server/server.ts";
import { HttpWorld } from "./world.ts";
import { KvExpiry, removeExpired } from "../../server/kv/kv-expiry.ts";
import { LeaseStore } from "../../server/leases/lease-store.ts";
import type { MirrorSource } from "../../ports/mirror-source.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import type { RootContext } from "../../server/context.ts";
import { Scope } from "../../state/store/scope.ts";
import { type Answer, type Send, clientOf } from "./in-process.ts";
import { appliedFeatures } from "../../state/cluster/log-use.ts";
import { assert } from "../../lib/assert.ts";
import { atomicKeysMax } from "../../server/namespaces/tree-deletion.ts";
import { contenderTimeouts } from "../../server/locks/timeouts.ts";
import { contextIn } from "../../server/namespaces/binding.ts";
import { delegateConsensus, withFeatureGate } from "../../server/mixed-cluster.ts";
import { envelopeType, readEnvelopeHead } from "../../wire/namespaces/envelope.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { itemDelays } from "../../server/queues/delays.ts";
import { keyCommands } from "../../fsm/state-machine.ts";
import { kvs } from "../../state/kv/tables.ts";
import { leaseEndpoints } from "../../server/leases/endpoints.ts";
import { mirrorRoutine } from "../../server/mirrors/routine.ts";
import { receipts } from "../../state/txn/receipts.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { silentLog } from "../../lib/log.ts";
import { testPool } from "../../server/testing/kit.ts";
import { usageOf } from "../../state/namespaces/usage.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";

/** Part of the token of every request. */
export const secretMark = "secret-of-the-token";
const namespaced = ["key", "session", "service"]
  .map((kind) => `${kind}_prefix "" { policy = "write" }`)
  .join(" ");
const token = `# ${secretMark}\n${namespaced} node_prefix "" { policy = "write" } namespace_prefix "" { ${namespaced} }`;

export class KeyWriteWorld {
  /** The commands since the last reset. */
  readonly logged: Uint8Array[] = [];
  readonly context: RootContext;
  readonly clock: HttpWorld["clock"];
  readonly #base = new HttpWorld();
  readonly #send: Send;
  readonly #namespace: string;
  /** Values of the placeholders in a request. */
  readonly #filled = { item: "", index: "" };
  #nextId = "";

  private constructor(namespace: string) {
    const { context, clock } = this.#base;
    const recording = {
      ...delegateConsensus(context.consensus),
      propose: (command: Uint8Array, decoded?: unknown) => {
        this.logged.push(command);
        return context.consensus.propose(command, decoded);
      },
    };
    const consensus = withFeatureGate(recording, context);
    this.context = { ...context, consensus, uuid: () => this.#nextId, mirrorSources: () => oneKeySource };
    this.clock = clock;
    this.#namespace = namespace;
    const leases = leaseEndpoints(new LeaseStore(this.context));
    this.#send = clientOf(new Server(this.context, [...serverEndpoints(), ...leases]));
  }

  /** Starts with the sessions `a` and `delaying`, the key `m/old`, and two versions of the key `unrelated`. */
  static async open(namespace: string): Promise<KeyWriteWorld> {
    const world = new KeyWriteWorld(namespace);
    for (const Name of ["team", "other"]) {
      await world.#admin("PUT namespace", { Name, Quota: { Keys: 100_000 } });
    }
    await world.#admin("PUT catalog/register", { Node: "n", Address: "127.0.0.1" });
    for (const [id, LockDelay] of Object.entries({ a: "0s", delaying: "5s" })) {
      world.#nextId = id;
      await world.request("PUT session/create", { NodeChecks: [], LockDelay });
    }
    for (const value of ["1", "2"]) await world.request("PUT kv/unrelated", value);
    await world.request("PUT kv/m/old", "1");
    world.#filled.index = String(kvs.get(world.#scope, "m/old")?.ModifyIndex);
    const bound = world.#bound;
    for (const routine of [contenderTimeouts, itemDelays]) routine(bound, silentLog).start();
    new KvExpiry({ ...bound, remove: (entry) => removeExpired(bound, entry) }).start();
    return world;
  }

  get #bound(): RootContext {
    return contextIn(this.context, foldNamespace(this.#namespace));
  }

  get #scope(): Scope {
    return this.#bound.store;
  }

  async #admin(line: string, body: unknown): Promise<void> {
    const { status, text } = await this.#send(line, body);
    assert(status === 200, `${line} succeeds: ${text}`);
  }

  /** Returns the status and the body. `{item}` is the last sequence key, and `{index}` the first index of `m/old`. */
  async request(line: string, body: unknown = ""): Promise<string> {
    const filled = line.replace("{item}", this.#filled.item).replace("{index}", this.#filled.index);
    let answer: Answer | undefined;
    void this.#send(`${filled}${line.includes("?") ? "&" : "?"}ns=${this.#namespace}`, body, token).then(
      (given) => (answer = given),
    );
    while (answer === undefined) await this.clock.pass(1);
    const { status, text } = answer as Answer;
    if (line.includes("?sequence") && status === 200) this.#filled.item = JSON.parse(text) as string;
    return `${status} ${text}`;
  }

  /** Defines a mirror that does not run, and resets the log. */
  async mirror(TargetPrefix: string): Promise<void> {
    const definition = { From: ["http://source.invalid"], Prefix: "source/", TargetPrefix };
    await this.#admin(`PUT mirror/copy?ns=${this.#namespace}`, definition);
    this.logged.length = 0;
  }

  async copyFromSource(prefix: string): Promise<void> {
    await this.mirror(prefix);
    mirrorRoutine(this.#bound, silentLog).start();
    await this.clock.pass(100);
    assert(kvs.has(this.#scope, `${prefix}key`), "the mirror has copied its key");
  }

  /** Writes more keys than one entry may delete within a quota, resets the log, and deletes them. */
  async deleteLargeTree(query = ""): Promise<string> {
    const lines = Array.from({ length: atomicKeysMax + 1 }, (_, at) => `{"Verb":"set","Key":"tree/${at}"}`);
    await this.request("PUT kv-batch", lines.join("\n"));
    this.logged.length = 0;
    return this.request(`DELETE kv/tree/?recurse${query}`);
  }

  async fillQuota(): Promise<void> {
    const Name = this.#namespace;
    await this.#admin(`PUT namespace/${Name}`, { Name, Quota: { Keys: usageOf(this.#scope).Keys } });
  }

  /** Adds a Consul server to gossip, as it could join once the log has been compacted. `id` may name a Raft peer. */
  addConsulServer(id = "consul"): void {
    const { ft_proconsul: _level, ...tags } = testPool.localMember().tags;
    this.#base.members.push({ ...testPool.localMember(), name: "consul", tags: { ...tags, id } });
    appliedFeatures.write(this.#base.store).clear();
  }

  /** Returns the types of the logged key commands, without their envelopes. */
  loggedKeyCommands(): readonly number[] {
    return this.logged
      .map((bytes) =>
        bytes[0] === envelopeType ? readEnvelopeHead(new MsgpackReader(bytes, 1)).type : bytes[0],
      )
      .flatMap((logged) => keyCommands.find(({ type }) => type === logged)?.type ?? []);
  }

  receiptCount(): number {
    return receipts.scan(this.#scope).size;
  }

  remainingMinutes(key: string): number {
    return Math.round(((kvs.get(this.#scope, key)?.ExpiresAt ?? 0) - this.clock.wallMs()) / 60_000);
  }
}

const oneKeySource: MirrorSource = {
  async *follow() {
    const entry = { value: Uint8Array.of(1), flags: 0n };
    yield {
      kind: "state",
      index: 1,
      position: "",
      entries: new Map([[utf8ByteString("source/key"), entry]]),
    };
    await new Promise(() => undefined);
  },
  feeds: () => Promise.resolve([]),
  lacksKeys: () => Promise.resolve(false),
  hidesAny: () => Promise.resolve(false),
  [Symbol.dispose]: () => undefined,
};
