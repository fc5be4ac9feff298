import { join } from "node:path";
import type { ConsensusServer, PeerPosition } from "../../ports/consensus.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import { buildInfo } from "../../runtime/build-info.ts";
import { openPrivateFile } from "../../runtime/data/private-file.ts";
import { DataVerifier, type DataVerifierDeps } from "../../server/checksums/data-verifier.ts";
import type { RootContext } from "../../server/context.ts";
import { ServerQuorum } from "../../server/quorum/server-quorum.ts";
import { SkippedCommands } from "../../server/quorum/skipped-commands.ts";
import { peerPositions, type CallOneServer } from "../../server/quorum/survey.ts";
import { TimeSync } from "../../server/quorum/time-sync.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServerCa } from "../certificates/authority.ts";
import { lostWritesFinder } from "./lost-writes/lost-writes.ts";
import type { Engine, ServerDeps } from "./server-deps.ts";
import { ownFeatureLevel } from "../../wire/gossip/features.ts";

const callNobody = (): Promise<never> => Promise.reject(new RpcError("this server runs standalone"));

/** Keeps a server's copy of the cluster time, until disposed. */
export function openTimeSync({ cluster, nodeId }: ServerDeps, context: RootContext): TimeSync {
  return new TimeSync({ ...context, ownId: nodeId, call: cluster?.callOne ?? callNobody });
}

/** Keeps the record in memory only, unless the server has a `raft` directory. */
export function openSkippedCommands({
  config: { dataDir },
  host,
  external,
  log,
}: ServerDeps): SkippedCommands {
  const isStored = dataDir !== undefined && host === undefined && external === undefined;
  const file = isStored ? openPrivateFile(join(dataDir, "raft"), "skipped-commands") : undefined;
  return new SkippedCommands(file, log.named("server"));
}

/** Builds a server's quorum diagnosis and restart interlock. */
export function openQuorum(
  deps: ServerDeps,
  context: RootContext,
  {
    verifier,
    authority,
    skipped,
  }: {
    readonly verifier: DataVerifier;
    readonly authority: ServerCa | undefined;
    readonly skipped: SkippedCommands;
  },
): ServerQuorum {
  const { config, nodeId } = deps;
  return new ServerQuorum({
    ...context,
    ownId: nodeId,
    lostWrites: lostWritesFinder(deps),
    verifier,
    skipped,
    certificateProblems: () => [
      ...(deps.ownCertificates?.report(context.clock.wallMs()) ?? []),
      ...(authority?.problems() ?? []),
    ],
    datacenter: config.datacenter,
    waitMs: parseGoDurationMs(config.settings.text("quorum_wait_time") ?? "0s"),
    call: callOneOf(deps),
  });
}

/** Starts to compare the server's data with its peers'. */
export function openVerifier(
  deps: ServerDeps,
  parts: Pick<DataVerifierDeps, "consensus" | "store" | "pool" | "settings" | "checkpoints">,
  engine: Engine,
): DataVerifier {
  return new DataVerifier({
    ...parts,
    clock: deps.clock,
    log: deps.log.named("server"),
    metrics: deps.metrics,
    release: `${buildInfo().version}, feature level ${ownFeatureLevel}`,
    onCompared: (differingIds) => engine.avoidSuccessors?.(differingIds),
    logChecksums: () => engine.logChecksums(),
    call: callOneOf(deps),
  });
}

export function callOneOf({ cluster }: ServerDeps): CallOneServer {
  return cluster?.callOne ?? callNobody;
}

/** Returns the log positions of the other running servers. */
export function fetchPeerPositions(
  { config: { datacenter }, cluster, clock, nodeId }: ServerDeps,
  servers: readonly ConsensusServer[],
): Promise<readonly PeerPosition[]> {
  if (cluster === undefined) return Promise.resolve([]);
  return peerPositions({ pool: cluster.pool, call: cluster.callOne, clock, datacenter }, nodeId, servers);
}
