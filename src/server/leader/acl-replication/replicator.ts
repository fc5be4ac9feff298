/**
 * ACL replication of policies, roles and optionally tokens. Runs on the leader of a secondary datacenter, so that ACLs
 * keep working while the primary is unreachable.
 *
 * Each kind has its own loop: run a blocking query, diff, and write the differences. A failure triggers a full
 * comparison. Source: Consul's acl_replication.go.
 */
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { RootContext } from "../../context.ts";
import { findOlderServer } from "../../mixed-cluster.ts";
import { unlessRefused } from "../../refused.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import { runReplicationLoop, type Round } from "../replication-loop.ts";
import { differences, type RowDigest } from "./differences.ts";
import {
  policyReplication,
  roleReplication,
  tokenReplicationKind,
  type ReplicatedKind,
  type PrimaryQuery,
} from "./kinds.ts";
import type { AclReplicationTracker } from "./status.ts";

const deletionsMax = 4096;
/** Delay between writes, so that a large sync does not starve other Raft traffic. */
const writeMs = 10;

export interface AclReplicatorDeps {
  readonly context: Pick<
    RootContext,
    "clock" | "consensus" | "metrics" | "pool" | "roundRequests" | "settings" | "store"
  >;
  readonly log: Log;
  readonly report: AclReplicationTracker;
  readonly primary: Rpc;
  readonly primaryDatacenter: string;
  readonly withTokens: boolean;
  /** Returns the replication token. Nothing is replicated while it is "". */
  token(): string;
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
    const metric = `leader.replication.acl-${kind.kind}`;
    const round = async (given: Round): Promise<number> => {
      if (this.#deps.token() === "") return given.seenIndex;
      const index = await this.#round(kind, given);
      report.copied(kind.kind, index);
      context.metrics.gauge(`${metric}.status`, 1);
      context.metrics.gauge(`${metric}.index`, index);
      return index;
    };
    const failed = (error: unknown): void => {
      const text = messageOf(error);
      report.failed(text);
      context.metrics.gauge(`${metric}.status`, 0);
      log.warn("ACL replication error (will retry if still leader)", { kind: kind.kind, error: text });
    };
    const requests = context.roundRequests?.[kind.kind];
    return runReplicationLoop({ clock: context.clock, requests, round, failed }, signal);
  }

  /** Runs one round and returns the replicated index. Rejects if any write fails. */
  async #round(kind: ReplicatedKind, { seenIndex, allowStale, listing, signal }: Round): Promise<number> {
    const { context, log, primary, primaryDatacenter: Datacenter } = this.#deps;
    const { consensus, store, clock } = context;
    const request: PrimaryQuery = { Datacenter, Token: this.#deps.token(), AllowStale: allowStale };
    const there = await kind.list(primary, request, { seenIndex, signal: listing });
    const hasOlderServer = findOlderServer(context) !== undefined;
    const storable = (digests: readonly RowDigest[]): readonly RowDigest[] =>
      hasOlderServer ? digests.map((digest) => ({ ...digest, added: "" })) : digests;
    const { deletions, updates } = differences(storable(kind.local(store)), storable(there.digests));
    // Fetch from the leader: another follower may lag behind the one that listed the rows.
    const fresh = { ...request, AllowStale: false };
    const writes = updates.length === 0 ? [] : await kind.fetch(primary, fresh, updates);
    for (let at = 0; at < deletions.length && !signal.aborted; at += deletionsMax) {
      unlessRefused(await kind.remove(consensus, deletions.slice(at, at + deletionsMax)));
    }
    for (const write of writes) {
      if (signal.aborted) break;
      unlessRefused(await write({ consensus, store, hasOlderServer }));
      if (writes.length > 1) await pause(clock, writeMs, signal);
    }
    const amounts = { deletions: deletions.length, updates: updates.length, index: there.index };
    log.debug("ACL replication completed", { kind: kind.kind, ...amounts });
    return there.index;
  }
}
