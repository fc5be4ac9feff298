/** Opens the consensus engine: Raft in the data directory, unless the server has an external log. */
import { join } from "node:path";
import type { StateMachine } from "../../ports/consensus.ts";
import { hostPort } from "../../lib/net.ts";
import type { LogEnd } from "../../raft/core/entry.ts";
import { defaultRaftOptions } from "../../raft/core/options.ts";
import { defaultNodeSettings } from "../../raft/node/driver.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import { MemorySnapshotStore } from "../../raft/node/memory-snapshot-store.ts";
import { MemoryNetwork } from "../../raft/node/transport/memory-transport.ts";
import { openRaftNode, type RaftNode } from "../../raft/node/raft-node.ts";
import { mayRemoveBefore, type Stores } from "../../raft/node/stored-log.ts";
import { afterIo } from "../../runtime/clock.ts";
import { refuseForeignLog } from "../../runtime/raft-store/foreign-log.ts";
import { ballastIn } from "../../runtime/raft-store/ballast.ts";
import { Reserve } from "../../runtime/raft-store/reserve.ts";
import { withReserve } from "../../runtime/raft-store/reserved-stores.ts";
import { refuseEtcdMarker } from "../../runtime/etcd/marker.ts";
import { electsEarly, withOlderCandidates } from "./older-candidates.ts";
import { encodeRaise } from "../../server/quorum/lost-indexes.ts";
import type { StateStore } from "../../state/store/store.ts";
import { knownVotersOf, yieldToCluster } from "./bootstrap/former-cluster.ts";
import { publishTermStarts, withCommitWatch } from "./lost-writes/lost-writes.ts";
import { withRepairedStores } from "./raft-stores.ts";
import { applyPendingRecovery, withRecoveryFence } from "./recovery.ts";
import { fetchPeerPositions } from "./quorum.ts";
import type { Engine, ServerDeps } from "./server-deps.ts";

type MachineOf = (store: StateStore) => StateMachine;

/** The state machine that the log drives, and its state. */
interface Driven {
  readonly machine: StateMachine;
  readonly store: StateStore;
}

interface DiskFacts {
  readonly damage?: string | undefined;
  readonly space?: Reserve;
}

/** Rejects if the data is unusable. */
export function openConsensus(deps: ServerDeps, driven: Driven, machineOf: MachineOf): Promise<Engine> {
  return (
    deps.external?.open(driven.machine, (servers) => fetchPeerPositions(deps, servers)) ??
    openRaft(deps, driven, machineOf)
  );
}

async function openRaft(deps: ServerDeps, driven: Driven, machineOf: MachineOf): Promise<Engine> {
  const { config, clock, host } = deps;
  const opened: { node?: RaftNode } = {};
  const start = async (stores: Stores, disk: DiskFacts = {}): Promise<RaftNode> => {
    const floor = await applyPendingRecovery(deps, stores, machineOf);
    const watched = withCommitWatch(deps, stores, { status: () => opened.node?.status(), machineOf });
    opened.node = await startRaft(deps, driven, { stores: watched, floor, ...disk });
    publishTermStarts(deps, opened.node, driven.store);
    return opened.node;
  };

  if (host !== undefined) return start(host.stores);
  const { dataDir } = config;
  if (dataDir === undefined) {
    return start({ store: new MemoryLogStore(), snapshots: new MemorySnapshotStore(clock) });
  }

  const raft = join(dataDir, "raft");
  refuseEtcdMarker(dataDir);
  refuseForeignLog(raft);

  const log = deps.log.named("server.raft");
  const reserve = new Reserve(ballastIn(raft), log, () => opened.node?.appliedBytes ?? 0);
  await reserve.makeRoom();

  const currentSnapshot = ({ store }: Stores): LogEnd | undefined => {
    const status = opened.node?.raftStatus();
    const end = status && { index: status.snapshotIndex, term: status.snapshotTerm };
    return end !== undefined && mayRemoveBefore(end, store) ? end : undefined;
  };
  const node = await withRepairedStores(dataDir, { clock, log }, (stores, damage) =>
    start(
      withReserve(stores, reserve, () => currentSnapshot(stores)),
      { damage, space: reserve },
    ),
  );

  // The node learns of a shortage from a measurement, and must know it before it leads.
  await reserve.makeRoom();
  return Object.assign(node, { reserve });
}

async function startRaft(
  deps: ServerDeps,
  { machine, store }: Driven,
  {
    stores,
    floor,
    damage,
    space,
  }: DiskFacts & { readonly stores: Stores; readonly floor: number | undefined },
): Promise<RaftNode> {
  const { config, clock, log, host } = deps;
  const address = hostPort(config.addresses.rpcAdvertise);
  const { raft } = config;
  const formerVoters = knownVotersOf(deps);
  // A former member of a larger cluster waits for the others, in `bootstrapAfterFormerCluster`.
  const isFirst = config.bootstrap && (formerVoters ?? []).length === 0 && stores.store.hardState.term === 0;
  const bootstraps = config.devMode || (isFirst && !(await yieldToCluster(deps)));

  const opened: { node?: RaftNode } = {};
  const transport =
    deps.cluster === undefined
      ? new MemoryNetwork().connect(address)
      : withOlderCandidates(deps.cluster, store, config.datacenter);

  opened.node = await openRaftNode(
    {
      machine,
      ...stores,
      space,
      transport: withRecoveryFence(host?.transport?.(transport) ?? transport, {
        ...deps,
        store,
        consensus: () => opened.node,
      }),
      clock,
      rng: deps.rng.fork("raft"),
      log: log.named("server.raft"),
      metrics: deps.metrics,
      defer: host?.defer ?? afterIo,
      ...(host?.raftRules === undefined ? {} : { rules: host.raftRules }),
    },
    {
      id: deps.nodeId,
      address,
      raft: {
        ...defaultRaftOptions,
        heartbeatTimeoutMs: raft.heartbeatTimeoutMs,
        electionTimeoutMs: raft.electionTimeoutMs,
        leaderLeaseTimeoutMs: raft.leaderLeaseTimeoutMs,
        silenceTimeoutMs: raft.silenceTimeoutMs,
        trailingLogs: raft.trailingLogs,
        soleVoterCampaignsAtOnce: deps.defersElection !== true,
        ...host?.raftOptions,
      },
      settings: {
        ...defaultNodeSettings,
        ...(host?.pausesAtEachYield === true && { applySliceMs: 0 }),
        snapshotIntervalMs: raft.snapshotIntervalMs,
        snapshotThreshold: raft.snapshotThreshold,
      },
      ...(bootstraps ? { bootstrap: [{ id: deps.nodeId, address, voter: true }] } : {}),
      wasMember: formerVoters !== undefined,
      electsEarly: (voters) => deps.cluster !== undefined && electsEarly(deps.cluster, voters),
      damage,
      raise: { floor, encode: (raise) => encodeRaise(store, raise) },
      onFailed: (error) => deps.failed(error),
    },
  );
  return opened.node;
}
