/**
 * Executes serf's effects: notifies listeners, sends responses, updates the snapshot and keyring, and settles promises.
 */
import { unreachable } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import type { KeyOperationKind, KeyringResult } from "../../ports/keyring-pool.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberEvent } from "../../ports/members.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type {
  ReceivedQuery,
  ReceivedUserEvent,
  KeyringRequest,
  QueryRequest,
  SerfEffect,
} from "../core/serf/effects.ts";
import type { Cores } from "./cores.ts";
import { GossipError } from "./gossip-error.ts";
import type { SnapshotFile } from "./gossip-files.ts";
import type { Joiner } from "./joiner.ts";
import type { KeyringHolder } from "./keyring-holder.ts";
import { Listeners } from "./listeners.ts";
import { Pending } from "./pending.ts";

/** An incoming query that this node may respond to. */
export interface IncomingQuery {
  readonly query: ReceivedQuery;
  /** Responds at most once. Throws `GossipError` if the deadline has passed or the response is too large. */
  respond(payload: Uint8Array): void;
}

/** Acks and responses collected for a local query. */
export interface QueryResult {
  /** Nodes that acked, if acks were requested. */
  readonly acks: readonly string[];
  readonly responses: readonly { readonly from: string; readonly payload: Uint8Array }[];
}

export interface SerfEffectRunnerDeps {
  readonly cores: () => Cores;
  readonly clock: Clock;
  readonly joiner: Joiner;
  readonly keys: KeyringHolder;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly snapshotFile: SnapshotFile | undefined;
  readonly stop: () => void;
}

/** Maximum wait for a tag update's broadcast. */
const updateTimeoutMs = 5_000;
/** Maximum wait for SWIM's leave broadcast; the leave then proceeds anyway. */
const leaveTimeoutMs = 5_000;

/** A failed request, with Consul's error message where one exists. */
interface Refusal {
  readonly refusal: string;
}

interface Collected {
  readonly acks: string[];
  readonly responses: { readonly from: string; readonly payload: Uint8Array }[];
}

export class SerfEffectRunner {
  readonly memberListeners: Listeners<MemberEvent>;
  readonly eventListeners: Listeners<ReceivedUserEvent>;
  readonly queryListeners: Listeners<IncomingQuery>;
  readonly nameVoteListeners: Listeners<number>;
  readonly shutdownListeners: Listeners<void>;
  readonly #deps: SerfEffectRunnerDeps;
  readonly #collected = new Map<number, Collected>();
  readonly #queries = new Pending<QueryResult | Refusal>();
  readonly #keyrings = new Pending<KeyringResult | Refusal>();
  /** These resolve to an error message, or `undefined` on success. */
  readonly #forced = new Pending<string | undefined>();
  readonly #leaves = new Pending<string | undefined>();
  readonly #updates = new Pending<string | undefined>();
  /** IDs of tag updates awaiting their `announceMeta` effect, in order. */
  readonly #announcing: number[] = [];
  #leaveId: number | undefined;
  /** Timeout of the SWIM leave in progress. */
  #swimLeave: Disposable | undefined;

  constructor(deps: SerfEffectRunnerDeps) {
    this.#deps = deps;
    this.memberListeners = new Listeners(deps.log);
    this.eventListeners = new Listeners(deps.log);
    this.queryListeners = new Listeners(deps.log);
    this.nameVoteListeners = new Listeners(deps.log);
    this.shutdownListeners = new Listeners(deps.log);
  }

  /** Runs a query and collects its responses. Rejects with `GossipError`. */
  async query(request: Omit<QueryRequest, "queryId">): Promise<QueryResult> {
    return accepted(
      await this.#queries.open((queryId) => {
        this.#collected.set(queryId, { acks: [], responses: [] });
        const problem = this.#deps.cores().serf((serf) => serf.query({ ...request, queryId }));
        if (problem !== undefined) this.#endQuery(queryId, { refusal: problem });
      }),
    );
  }

  /** Runs a key operation on every node. Rejects with `GossipError` if the query cannot start. */
  async keyring(request: Omit<KeyringRequest, "requestId">): Promise<KeyringResult> {
    return accepted(
      await this.#keyrings.open((requestId) => {
        const problem = this.#deps.cores().serf((serf) => serf.keyring({ ...request, requestId }));
        if (problem !== undefined) this.#keyrings.settle(requestId, { refusal: problem });
      }),
    );
  }

  /** Resolves once the leave has propagated. Rejects with `GossipError`. */
  async leave(): Promise<void> {
    refuse(
      await this.#leaves.open((id) => {
        this.#leaveId = id;
        const problem = this.#deps.cores().serf((serf) => serf.beginLeave());
        if (problem !== undefined) this.#leaves.settle(id, problem);
      }),
    );
  }

  /** Resolves once the force-leave was broadcast. Rejects with `GossipError`. */
  async forceLeave(node: string, prune: boolean): Promise<void> {
    refuse(
      await this.#forced.open((requestId) =>
        this.#deps.cores().serf((serf) => serf.forceLeave({ requestId, node, prune })),
      ),
    );
  }

  /** Resolves once the new tags were broadcast. Rejects with `GossipError`. */
  async setTags(tags: Readonly<Record<string, string>>): Promise<void> {
    const { cores, clock } = this.#deps;
    let timer: Disposable | undefined;
    const problem = await this.#updates.open((id) => {
      this.#announcing.push(id);
      const refused = cores().serf((serf) => serf.setTags(tags));
      timer = clock.after(updateTimeoutMs, () =>
        this.#updates.settle(id, "timeout waiting for update broadcast"),
      );
      if (refused === undefined) return;
      this.#announcing.pop();
      this.#updates.settle(id, refused);
    });
    timer?.[Symbol.dispose]();
    refuse(problem);
  }

  /** Completes a tag update whose broadcast has finished. */
  updated(updateId: number): void {
    this.#updates.settle(updateId, undefined);
  }

  /** Continues the leave after SWIM's broadcast has finished or timed out. */
  swimHasLeft(): void {
    if (this.#swimLeave === undefined) return;
    this.#swimLeave[Symbol.dispose]();
    this.#swimLeave = undefined;
    this.#deps.cores().serf((serf) => serf.swimHasLeft());
  }

  /** Fails all pending and future requests. */
  close(problem: string): void {
    this.#queries.close({ refusal: problem });
    this.#keyrings.close({ refusal: problem });
    this.#forced.close(problem);
    this.#leaves.close(problem);
    this.#updates.close(problem);
    this.#collected.clear();
    this.#swimLeave?.[Symbol.dispose]();
    this.#swimLeave = undefined;
  }

  /** Executes one effect without blocking. Asynchronous results return as calls into serf. */
  carryOut(effect: SerfEffect): void {
    const { cores, joiner, log, metrics, snapshotFile } = this.#deps;
    switch (effect.kind) {
      case "member":
        return this.memberListeners.notify(effect.event);
      case "userEvent":
        return this.eventListeners.notify(effect.event);

      case "query":
        return this.#send(effect.query);
      case "queryAck":
        return void this.#collected.get(effect.queryId)?.acks.push(effect.from);
      case "queryResponse": {
        const { from, payload } = effect;
        return void this.#collected.get(effect.queryId)?.responses.push({ from, payload });
      }
      case "queryDone":
        return this.#endQuery(effect.queryId, this.#collected.get(effect.queryId) ?? { refusal: "" });

      case "send":
        return cores().input({ kind: "sendUser", to: effect.to, node: effect.node, bytes: effect.bytes });
      case "reconnect":
        return void joiner.joinAll([effect.address]);
      case "announceMeta":
        return cores().input({ kind: "updateMeta", updateId: this.#announcing.shift() ?? 0 });

      case "keyOperation":
        return void this.#operate(effect.operationId, effect.operation, effect.key);
      case "keyringAnswered":
        return this.#keyrings.settle(effect.requestId, effect.result);

      case "forceLeft":
        return this.#forced.settle(effect.requestId, effect.problem);
      case "leaveSwim":
        return this.#leaveSwim();
      case "left":
        return this.#leaves.settle(this.#leaveId ?? 0, undefined);
      case "nameVote":
        return this.nameVoteListeners.notify(effect.remainingMs);
      case "shutdown":
        this.#deps.stop();
        return this.shutdownListeners.notify();

      case "snapshotAppend":
        return snapshotFile?.append(effect.text);
      case "snapshotReplace":
        return snapshotFile?.replace(effect.text);

      case "log":
        return log[effect.level](effect.message);
      case "count":
        return metrics.count(effect.name);
      case "sample":
        return metrics.timer(effect.name, effect.value);
      default:
        return unreachable(effect);
    }
  }

  #leaveSwim(): void {
    const { cores, clock, log } = this.#deps;
    this.#swimLeave = clock.after(leaveTimeoutMs, () => {
      log.warn("serf: timeout waiting for leave broadcast");
      this.swimHasLeft();
    });
    cores().input({ kind: "leave" });
  }

  #send(query: ReceivedQuery): void {
    this.queryListeners.notify({
      query,
      respond: (payload) => refuse(this.#deps.cores().serf((serf) => serf.respond(query, payload))),
    });
  }

  #endQuery(queryId: number, outcome: QueryResult | Refusal): void {
    this.#collected.delete(queryId);
    this.#queries.settle(queryId, outcome);
  }

  async #operate(operationId: number, operation: KeyOperationKind, key: Uint8Array): Promise<void> {
    const result = await this.#deps.keys.operate(operation, key);
    this.#deps.cores().serf((serf) => serf.keyOperationDone(operationId, result));
  }
}

function accepted<T extends object>(outcome: T | Refusal): T {
  if ("refusal" in outcome) throw new GossipError(outcome.refusal);
  return outcome;
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new GossipError(problem);
}
