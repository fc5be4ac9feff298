/** Leader election: the leader is the server named in a key that is attached to its etcd lease. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { ConsensusServer } from "../ports/consensus.ts";
import { leaseGrant, txn } from "../wire/etcd/api.ts";
import {
  anySuccessor,
  entryKind,
  leaderCodec,
  positionCodec,
  serversCodec,
  type LeaderClaim,
} from "../wire/etcd/layout.ts";
import { recordOperations } from "./appender.ts";
import type { Meta } from "./log-space.ts";
import type { EngineDeps, EtcdNodeOptions } from "./deps.ts";

/** Head start of the voters. Any other server may be new, and not yet in the gossip pool. */
const nonVoterDelayMs = 1_000;
/** Time that a successor has to take over, before the previous leader resumes. */
export const transferTimeoutMs = 2_000;

export interface ElectionWin {
  readonly claim: LeaderClaim;
  readonly leaseId: number;
  /** Monotonic time before which the leader lease cannot expire. */
  readonly expiresMs: number;
}

/** Returns the time to wait before a campaign if the leader key stays as it is; `undefined` for no campaign. */
export function campaignDelayMs(
  leader: LeaderClaim | undefined,
  servers: readonly ConsensusServer[],
  { id, address, mayLead }: Pick<EtcdNodeOptions, "id" | "address" | "mayLead">,
): number | undefined {
  if (!mayLead) return undefined;
  const isVoter = servers.some((one) => one.id === id && one.voter);
  if (leader === undefined) return isVoter || servers.length === 0 ? 0 : nonVoterDelayMs;
  // A leader that restarted, or lost etcd for a while, replaces its own key without waiting for the lease.
  if (leader.id === id && leader.address === address) return leader.successor === "" ? 0 : transferTimeoutMs;
  return leader.successor === id || (leader.successor === anySuccessor && isVoter) ? 0 : undefined;
}

/** Returns the servers with `server` added or updated. Another holder of its address is removed. */
export function withServer(
  servers: readonly ConsensusServer[],
  server: ConsensusServer,
): readonly ConsensusServer[] {
  const others = servers.filter(({ id, address }) => id === server.id || address !== server.address);
  if (!others.some(({ id }) => id === server.id)) return [...others, server];
  return others.map((one) => (one.id === server.id ? { ...server, voter: server.voter || one.voter } : one));
}

/**
 * Takes the leader key and appends the first record of the next term, in one transaction. It fails if the key or the
 * log differ from `meta`, so a new leader has applied every entry. Rejects with `EtcdError`.
 */
export async function campaign(deps: EngineDeps, meta: Meta): Promise<ElectionWin | undefined> {
  const { space, options, replica, rng, clock } = deps;
  const { client, keys } = space;
  const { probeTimeoutMs } = space.options;
  const { id, address } = options;

  const epoch = bytesToHex(rng.bytes(8));
  // Chosen here, because etcd's own IDs exceed 53 bits.
  const leaseId = Number.parseInt(epoch.slice(0, 13), 16) + 1;
  const startMs = clock.monotonicMs();
  const lease = { id: leaseId, ttlSeconds: Math.ceil(options.leaseTtlMs / 1_000) };
  const ttlSeconds = await client.call(leaseGrant, lease, probeTimeoutMs);

  const claim = { id, address, epoch, successor: "" };
  const servers = withServer(replica.configuration.servers, { id, address, voter: true });
  const entries = [{ kind: entryKind.servers, data: serversCodec.encode(servers) }];
  const record = { previous: meta.head, term: meta.head.term + 1, epoch, entries };
  const transaction = {
    compares: [
      meta.leader === undefined
        ? { key: keys.leader, modRevision: 0 }
        : { key: keys.leader, value: leaderCodec.encode(meta.leader) },
      { key: keys.head, value: positionCodec.encode(meta.head) },
    ],
    operations: [
      { kind: "put", key: keys.leader, value: leaderCodec.encode(claim), lease: leaseId } as const,
      ...recordOperations(keys, record),
    ],
  };
  // An unused leader lease expires by itself.
  if (!(await client.call(txn, transaction, probeTimeoutMs))) return undefined;

  replica.apply(record);
  return { claim, leaseId, expiresMs: startMs + ttlSeconds * 1_000 };
}
