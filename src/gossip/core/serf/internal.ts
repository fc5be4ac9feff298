/** Serf's internal queries: ping, name conflict resolution and keyring management. They never reach the application. */
import type { KeyOperationKind } from "../../../ports/keyring-pool.ts";
import type { SwimNode } from "../swim/delegate.ts";
import type { MemberTable } from "./member-table.ts";
import { ConflictVote, toConflictMember } from "./name-conflict.ts";
import type { SerfContext } from "./context.ts";
import type { ReceivedQuery, KeyOperationResult, KeyringRequest } from "./effects.ts";
import { KeyCollector, KeyResponder } from "./keys.ts";
import type { QueryTracker, QueryListener, QuerySpec } from "./query-tracker.ts";

export const internalPrefix = "_serf_";
const pingName = "_serf_ping";
const conflictName = "_serf_conflict";
const keyNames: Readonly<Record<KeyOperationKind, string>> = {
  install: "_serf_install-key",
  use: "_serf_use-key",
  remove: "_serf_remove-key",
  list: "_serf_list-keys",
};
const keyOperations = new Map(
  (Object.entries(keyNames) as [KeyOperationKind, string][]).map(([operation, name]) => [name, operation]),
);

export interface InternalDeps {
  readonly members: MemberTable;
  readonly queries: QueryTracker;
  readonly isEncrypted: boolean;
  /** Starts a query. Returns an error message on failure. */
  readonly startQuery: (spec: QuerySpec, listener: QueryListener) => string | undefined;
  /** Called when this node loses a name conflict vote. */
  readonly lost: () => void;
}

export class InternalQueries {
  readonly #context: SerfContext;
  readonly #deps: InternalDeps;
  readonly #keys: KeyResponder;
  #isVoting = false;

  constructor(context: SerfContext, deps: InternalDeps) {
    this.#context = context;
    this.#deps = deps;
    this.#keys = new KeyResponder(context, deps.queries, deps.isEncrypted);
  }

  /** Handles an internal query whose filters match this node. */
  receive(query: ReceivedQuery): void {
    const operation = keyOperations.get(query.name);
    if (operation !== undefined) return this.#keys.receive(query, operation);
    // A ping needs only the ack.
    if (query.name === pingName) return;
    if (query.name === conflictName) return this.#handleConflictQuery(query);
    this.#context.log("warn", `Unhandled internal query '${query.name.slice(internalPrefix.length)}'`);
  }

  /** Starts a key operation on every node. Returns an error message on failure. */
  keyring(request: KeyringRequest): string | undefined {
    const { members, queries, startQuery } = this.#deps;
    const { operation, key, relayFactor = 0 } = request;
    const collector = new KeyCollector(this.#context, request, {
      nodeCount: members.presentCount,
      finished: (listener) => queries.stop(listener),
    });
    const payload = this.#context.encode({ kind: "keyRequest", body: { Key: key } });
    return startQuery({ name: keyNames[operation], payload, relayFactor }, collector);
  }

  keyOperationDone(operationId: number, result: KeyOperationResult): void {
    this.#keys.done(operationId, result);
  }

  /** Starts a name conflict vote for this node, unless one is already running. */
  vote({ name, address }: SwimNode): void {
    if (this.#isVoting) return;
    const vote = new ConflictVote(this.#context, address, {
      lost: this.#deps.lost,
      over: () => {
        this.#isVoting = false;
      },
    });
    const problem = this.#deps.startQuery(
      { name: conflictName, payload: new TextEncoder().encode(name) },
      vote,
    );
    this.#isVoting = problem === undefined;
    if (problem !== undefined) {
      this.#context.log("error", `Failed to start name resolution query: ${problem}`);
    }
  }

  #handleConflictQuery(query: ReceivedQuery): void {
    const name = new TextDecoder().decode(query.payload);
    // The contested node does not vote.
    if (name === this.#context.nodeName) {
      return this.#context.push({ kind: "nameVote", remainingMs: query.deadlineMs - this.#context.nowMs });
    }
    this.#context.log("debug", `Got conflict resolution query for '${name}'`);
    const member = this.#deps.members.get(name);
    const body = member === undefined ? null : toConflictMember(member);
    const response = this.#context.encode({ kind: "conflictResponse", body });
    const problem = this.#deps.queries.respond(query, response);
    if (problem !== undefined) this.#context.log("error", `Failed to respond to conflict query: ${problem}`);
  }
}
