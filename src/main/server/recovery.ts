/** Applies a pending recovery at startup, and keeps the servers that it declared lost out of the cluster. */
import { join } from "node:path";
import { pause } from "../../lib/async/pause.ts";
import { withErrorPrefix, DecodeError, messageOf } from "../../lib/errors.ts";
import type { Consensus, StateMachine } from "../../ports/consensus.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { hostPort } from "../../lib/net.ts";
import { fencedTransport } from "../../raft/node/fence.ts";
import {
  recoverFromPeersFile,
  type PlannedRecovery,
  type RaiseDeps,
  type RecoveryDeps,
} from "../../raft/node/recovery.ts";
import { RaftDataError } from "../../raft/node/refusal.ts";
import type { Transport } from "../../raft/node/transport/transport.ts";
import { openPrivateFile } from "../../runtime/data/private-file.ts";
import { openPeersFile } from "../../runtime/raft-store/peers-file.ts";
import type { RootContext } from "../../server/context.ts";
import { serverMembers } from "../../server/known-servers.ts";
import type { Autopilot } from "../../server/leader/autopilot/autopilot.ts";
import { encodeRaise } from "../../server/quorum/lost-indexes.ts";
import {
  parseRecoveryMarker,
  predatesRecovery,
  readRecoveryMarker,
  writeRecoveryMarker,
} from "../../server/quorum/recovery-marker.ts";
import { StateStore } from "../../state/store/store.ts";
import type { ServerDeps } from "./server-deps.ts";

/** A server joins gossip shortly before it serves RPCs. */
const statsAttemptsMax = 5;
const statsRetryMs = 500;

/**
 * Applies the configuration in `raft/peers.json`, if the file exists. Returns the index floor of this or an earlier
 * recovery. A floor that cannot be stored or read never stops the server.
 */
export async function applyPendingRecovery(
  { config, clock, host, log: root, nodeId: ownId }: ServerDeps,
  stores: Pick<RecoveryDeps, "store" | "snapshots">,
  machineOf: (store: StateStore) => StateMachine,
): Promise<number | undefined> {
  const log = root.named("server.raft");
  const raft = config.dataDir === undefined ? undefined : join(config.dataDir, "raft");
  const file = raft === undefined ? host?.peersFile : openPeersFile(raft, log);
  const floorFile = raft === undefined ? host?.indexFloor : openPrivateFile(raft, "index-floor");
  const warn = (error: unknown): undefined =>
    void log.warn("failed to use raft/index-floor", { error: messageOf(error) });

  const stored = Number(await floorFile?.read().catch(warn));
  let floor = Number.isSafeInteger(stored) ? stored : undefined;
  if (file === undefined) return floor;

  const store = new StateStore();
  const plan = file.readPlan();
  const planned =
    plan === undefined ? undefined : plannedRecovery(plan, { store, ownId, wallMs: clock.wallMs() });
  const raise: RaiseDeps = {
    ownId,
    encodeRaise: (skipped) => encodeRaise(store, skipped),
    storeFloor: async (index) => {
      floor = index;
      await floorFile?.write(`${index}\n`).catch(warn);
    },
  };

  const own = { ownId, ownAddress: hostPort(config.addresses.rpcAdvertise) };
  await recoverFromPeersFile({ ...stores, ...own, machine: machineOf(store), log, planned, raise }, file);
  return floor;
}

/** Converts the marker that `operator recover apply` wrote. `store` is the recovery's scratch state. */
export function plannedRecovery(
  text: string,
  { store, ownId, wallMs }: { readonly store: StateStore; readonly ownId: string; readonly wallMs: number },
): PlannedRecovery {
  const parsed = withErrorPrefix(
    "recovery failed to parse recovery.json",
    { from: DecodeError, to: RaftDataError },
    () => parseRecoveryMarker(text),
  );
  const marker = { ...parsed, Time: `${new Date(wallMs).toISOString().slice(0, 19)}Z` };

  return {
    sourceId: marker.Source,
    end: marker.Source === ownId ? { index: logIndex(marker.Index), term: term(marker.Term) } : undefined,
    record: (index, { servers }) => {
      // The servers that a previous recovery lost stay out too, unless they have rejoined since.
      const before = (readRecoveryMarker(store)?.Lost ?? []).filter(
        (id) => !servers.some((one) => one.id === id),
      );
      writeRecoveryMarker(store, index, {
        ...marker,
        Lost: [...new Set([...(marker.Lost ?? []), ...before])],
      });
    },
  };
}

/** `consensus` is called only once requests flow. */
export function withRecoveryFence(
  transport: Transport,
  deps: Pick<ServerDeps, "failed"> & { readonly store: StateStore; consensus(): Consensus | undefined },
): Transport {
  return fencedTransport(transport, {
    fenceIndexOf: (id) => {
      const marker = readRecoveryMarker(deps.store);
      if (marker?.Lost?.includes(id) !== true) return undefined;
      const members = deps.consensus()?.status().servers ?? [];
      return members.some((one) => one.id === id) ? undefined : marker.Index;
    },
    ownLastIndex: () => deps.consensus()?.status().lastIndex ?? Infinity,
    excluded: (error) => deps.failed(error),
  });
}

/** Refuses to add a lost server that still has its old log. Replication would overwrite writes that only it has. */
export function withoutLostServers(
  autopilot: Autopilot,
  { store, pool, consensus, clock }: RootContext,
  cluster: ServerDeps["cluster"],
): Pick<Autopilot, "addServer" | "removeServer"> {
  const lastIndexOf = async (id: string): Promise<number> => {
    const info = serverMembers(pool).findLast(
      (one) => one.info.id === id && one.member.status === "alive",
    )?.info;
    if (info === undefined || cluster === undefined) throw new RaftDataError(`server ${id} is not alive`);

    for (let attempt = 1; ; attempt += 1) {
      try {
        return (await cluster.raftStats(info)).LastIndex;
      } catch (error) {
        if (attempt === statsAttemptsMax) throw error;
      }
      await pause(clock, statsRetryMs);
    }
  };

  return {
    removeServer: (id) => autopilot.removeServer(id),
    addServer: async (server) => {
      const { id, address } = server;
      const marker = readRecoveryMarker(store);
      const isSuspect =
        marker?.Lost?.includes(id) === true && !consensus.status().servers.some((one) => one.id === id);
      if (isSuspect && predatesRecovery(marker, id, await lastIndexOf(id))) {
        throw new RaftDataError(
          `the server at ${address} was declared lost in the recovery of ${marker.Time} and still has its old log: ` +
            "stop it, move its raft directory away and start it again",
        );
      }

      return autopilot.addServer(server);
    },
  };
}
