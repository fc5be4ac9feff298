/**
 * ACL replication of policies, roles and optionally tokens. Runs on the leader of a secondary datacenter, so that ACLs
 * keep working while the primary is unreachable.
 *
 * Each kind has its own loop: run a blocking query, diff, and write the differences. A failure triggers a full
 * comparison. Source: Consul's acl_replication.go.
 */
import { anyNamespace } from "../../../domain/namespaces.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { pause } from "../../../lib/async/pause.ts";
import { getNamespace, namespaceScopes } from "../../../state/namespaces/table.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { namespacedRpc } from "../../../wire/rpc/namespaces.ts";
import type { RootContext } from "../../context.ts";
import { reviewRound } from "../../federation/guard/guard.ts";
import { consensusIn } from "../../namespaces/binding.ts";
import { unlessRefused } from "../../refused.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import { RoundGauges, runReplicationLoop, type Round } from "../../leader/replication-loop.ts";
import { differences, type RowDigest } from "./differences.ts";
import {
  policyReplication,
  type PrimaryQuery,
  type RemoteRows,
  type ReplicatedKind,
  roleReplication,
  tokenReplicationKind,
} from "./kinds.ts";
import { outcomesOf } from "./outcomes.ts";
import type { AclReplicationTracker } from "./status.ts";
import { features } from "../../../wire/gossip/features.ts";
import { aclStamp } from "../../change-stamp.ts";

const deletionsMax = 4096;
/** Delay between writes, so that a large sync does not starve other Raft traffic. */
const writeMs = 10;

export interface AclReplicatorDeps {
  readonly context: Pick<
    RootContext,
    | "clock"
    | "consensus"
    | "expiryClock"
    | "metrics"
    | "pool"
    | "replicationGuard"
    | "roundRequests"
    | "settings"
    | "store"
  >;
  readonly log: Log;
  readonly report: AclReplicationTracker;
  readonly primary: Rpc;
  readonly primaryDatacenter: string;
  readonly withTokens: boolean;
  /** Returns the replication token. Nothing is replicated while it is "". */
  token(): string;
}

interface NamespaceRound {
  readonly store: Scope;
  readonly request: PrimaryQuery;
  readonly there: RemoteRows;
  /** IDs of the rows to leave unchanged. */
  readonly held: ReadonlySet<string>;
}

export class AclReplicator {
  readonly #deps: AclReplicatorDeps;
  #ending: AbortController | undefined;

  constructor(deps: AclReplicatorDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.stop();
    const { report, primaryDatacenter, withTokens } = this.#deps;
    this.#ending = new AbortController();
    report.started(primaryDatacenter, withTokens ? "tokens" : "policies");
    const kinds = [policyReplication, roleReplication, ...(withTokens ? [tokenReplicationKind] : [])];
    for (const kind of kinds) void this.#run(kind, this.#ending.signal);
  }

  /** Safe to call without `start`. */
  stop(): void {
    if (this.#ending === undefined) return;
    this.#ending.abort();
    this.#ending = undefined;
    this.#deps.report.stopped();
  }

  /** Never rejects. */
  #run(kind: ReplicatedKind, signal: AbortSignal): Promise<void> {
    const { context, report, log } = this.#deps;
    const gauges = new RoundGauges(context.metrics, `acl-${kind.kind}`);
    const round = async (given: Round): Promise<number> => {
      if (this.#deps.token() === "") return given.seenIndex;
      const index = await this.#round(kind, given);
      report.copied(kind.kind, index);
      gauges.report(index);
      return index;
    };
    const failed = (error: unknown): void => {
      const text = messageOf(error);
      report.failed(text);
      gauges.report("failed");
      log.warn("ACL replication error (will retry if still leader)", { kind: kind.kind, error: text });
    };
    const requests = context.roundRequests?.[kind.kind];
    return runReplicationLoop({ clock: context.clock, requests, gauges, round, failed }, signal);
  }

  /** Runs one round and returns the replicated index. Rejects if any write fails. */
  async #round(kind: ReplicatedKind, round: Round): Promise<number> {
    const { seenIndex, listing, signal } = round;
    const { context, primary, primaryDatacenter: Datacenter } = this.#deps;
    const request: PrimaryQuery = { Datacenter, Token: this.#deps.token() };
    const tenants = namespaceScopes(context.store).filter(
      ({ namespace }) => namespace !== "" && getNamespace(context.store, namespace)?.SourceIndex !== 0,
    );

    const all =
      tenants.length === 0
        ? undefined
        : await kind.list(namespacedRpc(primary, anyNamespace), request, { seenIndex, signal: listing });
    // A wildcard skips what the token may not read. For the default namespace that must be an error, not a deletion.
    const there = await kind.list(primary, request, {
      seenIndex: all === undefined ? seenIndex : 0,
      signal: listing,
    });

    const byNamespace = new Map<string, RowDigest[]>(tenants.map(({ namespace }) => [namespace, []]));
    for (const digest of all?.digests ?? []) byNamespace.get(digest.namespace ?? "")?.push(digest);
    const held = await reviewRound(context.replicationGuard, {
      kind: kind.kind,
      token: request.Token,
      signal,
      compare: () =>
        namespaceScopes(context.store).flatMap((scope) =>
          outcomesOf(kind, scope, scope.namespace === "" ? there.digests : byNamespace.get(scope.namespace)),
        ),
    });
    if (held === undefined) return this.#round(kind, { ...round, seenIndex: 0 });

    await this.#copy(kind, { store: context.store, request, there, held }, signal);
    if (all === undefined) return there.index;

    const failures: Error[] = [];
    for (const store of tenants) {
      const rows = { index: all.index, digests: byNamespace.get(store.namespace) ?? [] };
      await this.#copy(kind, { store, request, there: rows, held }, signal).catch((error: unknown) =>
        failures.push(error as Error),
      );
    }
    if (failures[0] !== undefined) throw failures[0];
    return all.index;
  }

  /** Makes the rows of one namespace equal to the listed ones. */
  async #copy(
    kind: ReplicatedKind,
    { store, request, there, held }: NamespaceRound,
    signal: AbortSignal,
  ): Promise<void> {
    const { context, log } = this.#deps;
    const { clock } = context;
    const primary = namespacedRpc(this.#deps.primary, store.namespace);
    const consensus = consensusIn(context, store.namespace);

    const hasConsulServer = !context.consensus.gate.has(features.addedValues);
    const storable = (digests: readonly RowDigest[]): readonly RowDigest[] =>
      digests
        .filter(({ id }) => !held.has(id))
        .map((digest) => (hasConsulServer ? { ...digest, added: "" } : digest));
    const { deletions, updates } = differences(storable(kind.local(store)), storable(there.digests));
    const writes = updates.length === 0 ? [] : await kind.fetch(primary, request, updates);

    for (let at = 0; at < deletions.length && !signal.aborted; at += deletionsMax) {
      const stamp = aclStamp(context, { cause: "replicated" });
      unlessRefused(await kind.remove(consensus, deletions.slice(at, at + deletionsMax), stamp));
    }
    for (const write of writes) {
      if (signal.aborted) break;
      unlessRefused(await write({ consensus, store, hasConsulServer }));
      if (writes.length > 1) await pause(clock, writeMs, signal);
    }

    const amounts = { deletions: deletions.length, updates: updates.length, index: there.index };
    if (store.namespace === "") log.debug("ACL replication completed", { kind: kind.kind, ...amounts });
  }
}
