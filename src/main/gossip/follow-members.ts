import type { MemberPool } from "../../ports/members.ts";
import { hostPort, type NetAddress } from "../../lib/net.ts";
import type { GrpcCaller } from "../../rpc/grpc/grpc-caller.ts";
import type { RpcPool } from "../../rpc/rpc-pool.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";

/**
 * Notifies the RPC connections when gossip declares a server dead or moved. A host that loses power does not close
 * its connections, so RPCs would otherwise wait for their timeouts. Dispose to stop.
 */
export function trackServerFailures(
  { pool, grpc }: { readonly pool: RpcPool; readonly grpc: GrpcCaller },
  members: Pick<MemberPool, "onMember" | "members">,
): Disposable {
  const addresses = new Map<string, NetAddress | undefined>(
    members
      .members()
      .filter(parseServer)
      .map((member) => [member.name, parseServer(member)?.rpc]),
  );
  const lose = (address: NetAddress): void => {
    pool.lost(address);
    grpc.lost(address);
  };

  return members.onMember(({ kind, member }) => {
    const server = parseServer(member);
    if (server === undefined) return;

    const before = addresses.get(member.name);
    if (kind === "reap") addresses.delete(member.name);
    else addresses.set(member.name, server.rpc);
    const isInUse = (at: NetAddress): boolean =>
      [...addresses.values()].some((one) => one && hostPort(one) === hostPort(at));
    if (kind === "update" && before !== undefined && !isInUse(before)) lose(before);

    if (kind !== "failed") pool.found(server.rpc);
    else if (addresses.size > 1) lose(server.rpc);
    // The only server may just be starved, and no other could take its writes. `ServerMonitor` ends the reads.
    else grpc.lost(server.rpc);
  });
}
