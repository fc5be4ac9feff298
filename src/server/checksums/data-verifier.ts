/**
 * Compares this server's data with that of the other Raft peers, and reports a mismatch. Repairs nothing, because the
 * minority may hold the acknowledged writes.
 *
 * Every server asks every peer at an interval, so that a mismatch shows on both sides, and also without a leader. The
 * replies carry the log's checksums and those of the last `operator verify`.
 * Design: docs/internals/log-store.md.
 */
import { chainsOf } from "../../domain/checksums/compare-logs.ts";
import type { LogChecksum } from "../../domain/checksums/log-checksums.ts";
import { proposeCheckpoint } from "../../fsm/checksums/checkpoint.ts";
import { every } from "../../lib/async/pause.ts";
import { serversFormQuorum, type ConsensusServer } from "../../ports/consensus.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { operatorVerify } from "../../wire/rpc/operator-methods.ts";
import { statusChecksums } from "../../wire/rpc/status-methods.ts";
import {
  DataComparison,
  ServerChecksums,
  type TokenSpan,
  type Verification,
} from "../../wire/checksums/structs.ts";
import { serverSecret, serverTokenKey } from "../acl/local-access.ts";
import { endpoint, type AnyEndpoint, type RootContext } from "../context.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { causeOf, withTimeout, type CallOneServer } from "../quorum/survey.ts";
import {
  comparePositions,
  compareServers,
  compareTokens,
  describeMismatch,
  isMismatch,
  withUnrefuted,
} from "./compare.ts";
import type { StateCheckpoints } from "./state-checkpoints.ts";
import { features } from "../../wire/gossip/features.ts";

const compareIntervalMs = 10_000;
const logTimeoutMs = 5_000;
/** With `logTimeoutMs`, this stays below the minute that a client agent waits for an RPC. */
const stateTimeoutMs = 50_000;
const otherTokenText =
  "it has another server token, which the next election replaces unless it rejects the leader";

export interface DataVerifierDeps extends Pick<
  RootContext,
  "consensus" | "pool" | "store" | "settings" | "clock" | "log" | "metrics"
> {
  /** States are comparable only between servers with the same value. */
  readonly release: string;
  readonly checkpoints: StateCheckpoints;
  readonly logChecksums: () => readonly LogChecksum[];
  readonly call: CallOneServer;
  /** Receives the IDs of all peers with a mismatch. */
  readonly onCompared?: (differingIds: readonly string[]) => void;
}

interface Query {
  readonly timeoutMs: number;
  /** Log index of the checkpoint whose checksums the peer must compute. */
  readonly stateIndex?: number;
}

export class DataVerifier implements Disposable {
  readonly #deps: DataVerifierDeps;
  readonly #timer: Disposable;
  /** By server ID. A mismatch lasts while its peer is unreachable. */
  readonly #mismatches = new Map<string, DataComparison>();
  readonly #hasStartedEmpty: boolean;
  #verifying: Promise<Verification> | undefined;

  constructor(deps: DataVerifierDeps) {
    this.#deps = deps;
    this.#hasStartedEmpty = deps.consensus.status().lastIndex === 0;
    this.#timer = every(deps.clock, compareIntervalMs, () => void this.findMismatches(logTimeoutMs));
    this.#publish();
  }

  get endpoints(): readonly AnyEndpoint[] {
    return [
      endpoint({
        method: statusChecksums,
        ignoresToken: () => true,
        handle: async ({ access }, { StateIndex, Token }) => {
          if (access !== undefined && (Token === "" || Token !== serverSecret(this.#deps.store))) {
            const { ID, Chains, LeaderEnd } = this.#own();
            return ServerChecksums.make({ ID, Chains, LeaderEnd, OtherToken: this.#tokenSpan() });
          }
          if (StateIndex > 0) await this.#deps.checkpoints.checksumsAt(StateIndex);
          return this.#own();
        },
      }),
      endpoint({
        method: operatorVerify,
        handle: () => this.#verifyShared(),
      }),
    ];
  }

  /** Callers share a run, since a second checkpoint would replace the first. */
  #verifyShared(): Promise<Verification> {
    this.#verifying ??= this.#verify().finally(() => {
      this.#verifying = undefined;
    });
    return this.#verifying;
  }

  /** Compares with all peers now, and returns the known mismatches. Never rejects. */
  async findMismatches(timeoutMs: number): Promise<readonly DataComparison[]> {
    await Promise.all(this.#peers().map((peer) => this.#compare(peer, { timeoutMs })));
    const peers = new Set(this.#peers().map(({ id }) => id));
    for (const id of this.#mismatches.keys()) if (!peers.has(id)) this.#mismatches.delete(id);
    this.#publish();
    return this.mismatches;
  }

  /** The results of the latest comparisons that have found a mismatch. */
  get mismatches(): readonly DataComparison[] {
    return [...this.#mismatches.values()];
  }

  /** Compares with one peer now, and reports whether a mismatch with it is known. Never rejects. */
  async differsFrom(id: string, timeoutMs = logTimeoutMs): Promise<boolean> {
    const peer = this.#peers().find((one) => one.id === id);
    if (peer === undefined) return false;

    await this.#compare(peer, { timeoutMs });
    this.#publish();
    return this.#mismatches.has(id);
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  async #verify(): Promise<Verification> {
    const { consensus, checkpoints, settings } = this.#deps;
    const Index = await proposeCheckpoint(consensus);
    const own = checkpoints.checksumsAt(Index);
    const compare = async (peer: ConsensusServer): Promise<DataComparison> => {
      // A short query first, so that a frozen server costs seconds.
      const logs = await this.#compare(peer, { timeoutMs: logTimeoutMs });
      if (logs.Error !== "") return logs;
      const states = await this.#compare(peer, { timeoutMs: stateTimeoutMs, stateIndex: Index });
      return states.Error === "" ? states : { ...logs, Error: states.Error };
    };
    const [{ Tables }, compared] = await Promise.all([own, Promise.all(this.#peers().map(compare))]);
    this.#publish();
    const isComplete = compared.every(({ StateIndex }) => StateIndex === Index);
    const statusWithoutMismatch = isComplete ? "passing" : "warning";
    return {
      Status: compared.some(isMismatch) ? "critical" : statusWithoutMismatch,
      Leader: settings.nodeName,
      Index,
      Tables: (Tables ?? []).length,
      Records: (Tables ?? []).reduce((sum, { Records }) => sum + Records, 0),
      Servers: compared.toSorted((a, b) => (a.Name < b.Name ? -1 : 1)),
    };
  }

  #peers(): readonly ConsensusServer[] {
    const { consensus, settings } = this.#deps;
    return consensus.status().servers.filter(({ id }) => id !== settings.nodeId);
  }

  #own(): ServerChecksums {
    const { consensus, settings, release, logChecksums, checkpoints } = this.#deps;
    const Log = logChecksums();
    const status = consensus.status();
    // A follower may read an external log before its leader does.
    const hasWholeLog = status.role === "leader" && serversFormQuorum(status);

    return ServerChecksums.make({
      ID: settings.nodeId,
      Release: release,
      Log,
      State: checkpoints.latest ?? null,
      StartedEmpty: this.#hasStartedEmpty,
      Chains: chainsOf(Log),
      LeaderEnd: hasWholeLog ? { Term: status.term, Index: status.lastIndex } : null,
    });
  }

  #tokenSpan(): TokenSpan {
    const { consensus, store } = this.#deps;
    const { appliedIndex, lastSnapshotIndex } = consensus.status();
    const Index = systemMetadata.get(store, serverTokenKey)?.ModifyIndex ?? 0;
    // A user's snapshot brings a token with an index of another history.
    return { Index, From: Math.max(Index, lastSnapshotIndex), Through: appliedIndex };
  }

  /** Never rejects: a failure is the result's `Error`. */
  async #compare({ id, address }: ConsensusServer, query: Query): Promise<DataComparison> {
    const { pool, checkpoints, release } = this.#deps;
    const server = serverMembers(pool).find(
      ({ member, info }) => info.id === id && member.status === "alive",
    );
    const Name =
      server?.member.name ?? serverMembers(pool).find(({ info }) => info.id === id)?.member.name ?? address;

    // A leader that cannot commit applies nothing, so its checksums show no difference.
    const { contradictsLeader, leaderId, commitIndex } = this.#deps.consensus.status();
    if (contradictsLeader === true && leaderId === id) {
      const index = Math.max(1, commitIndex);
      return this.#record(
        DataComparison.make({ ID: id, Name, LogDiffersFrom: index, LogDiffersThrough: index }),
      );
    }

    try {
      const sentToken = this.#tokenSpan();
      const before = this.#own();
      const other = await this.#fetch(server, query);
      if (other.OtherToken !== null) {
        const positions = comparePositions({ before, after: this.#own() }, other);
        const found = { ...positions, ...compareTokens(sentToken, other.OtherToken) };
        const comparison = DataComparison.make({ ...found, ID: id, Name, Error: otherTokenText });
        if (isMismatch(comparison)) return this.#record(comparison);
        throw new RpcError(otherTokenText);
      }
      if (query.stateIndex !== undefined) await checkpoints.checksumsAt(query.stateIndex);
      const Error = other.Release === release ? "" : `it runs another release (${other.Release})`;
      const after = this.#own();
      const compared = compareServers(after, other);
      const positions =
        compared.LogDiffersFrom === 0
          ? comparePositions({ before, after }, other, compared.LogEqualThrough)
          : {};
      const isRebuilt = other.StartedEmpty && other.State === null;
      return this.#record({ ...compared, ...positions, Name, Error }, { isRebuilt });
    } catch (error) {
      return DataComparison.make({ ...this.#mismatches.get(id), ID: id, Name, Error: causeOf(error) });
    }
  }

  async #fetch(
    server: ServerMember | undefined,
    { timeoutMs, stateIndex = 0 }: Query,
  ): Promise<ServerChecksums> {
    const { clock, store, call } = this.#deps;
    if (server === undefined) throw new RpcError("it is not alive in gossip");
    if (featureLevelOf(server.member) < features.checksums.level) {
      throw new RpcError("it runs Consul");
    }
    const request = { StateIndex: stateIndex, Token: serverSecret(store) };
    const reply = await withTimeout(clock, timeoutMs, () =>
      call(server.info, { method: statusChecksums, request, timeoutMs }),
    );
    if (reply.ID !== server.info.id) {
      throw new RpcError(`its address belongs to the server with the ID ${reply.ID}`);
    }
    return reply;
  }

  /** Logs each change. */
  #record(fresh: DataComparison, { isRebuilt = false } = {}): DataComparison {
    const { ID, Name: peer } = fresh;
    const { log, checkpoints } = this.#deps;
    const known = this.#mismatches.get(ID);
    const comparison =
      known === undefined
        ? fresh
        : withUnrefuted(fresh, known, checkpoints.latest !== undefined && !isRebuilt);

    const difference = describeMismatch(comparison);
    if (difference === "") {
      if (this.#mismatches.delete(ID)) log.info("the data mismatch with a peer has ended", { peer });
      return comparison;
    }

    if (
      known === undefined ||
      (known.LogDiffersFrom === 0 && comparison.LogDiffersFrom > 0) ||
      known.StateIndex < comparison.StateIndex
    ) {
      log.error("data mismatch: this server and a peer hold different data", {
        peer,
        difference,
        remedy: "proconsul operator diagnose",
      });
    }
    this.#mismatches.set(ID, comparison);
    return comparison;
  }

  #publish(): void {
    this.#deps.metrics.gauge("raft.data.mismatches", this.#mismatches.size);
    this.#deps.onCompared?.([...this.#mismatches.keys()]);
  }
}
