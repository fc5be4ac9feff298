/**
 * Carries the address and node of a request's caller between agents, so that it keeps its own turn at each.
 *
 * The order of writes needs one origin on every path to the leader. So only the first agent adds a node.
 *
 * The header is `ADDRESS@NODE`, or `ADDRESS` if the node is unknown. An agent adds none while it sees a Consul server.
 */
import { parseOrigin } from "../lib/load/origin.ts";
import { features } from "../wire/gossip/features.ts";
import { VersionGate, type ServerPool } from "../wire/gossip/version-gate.ts";
import type { RpcServer } from "./service.ts";

const addressForm = /^[\da-f.:]{2,45}$/u;
/** The name is not authenticated, and reaches tables, logs and terminals. */
const originForm = /^[\da-f.:]{2,45}@\P{Cc}{1,256}$/u;

/** Returns the header `Origin` for a job's address, or `undefined` if the server gets neither that nor `Trace`. */
export type OriginHeader = (server: RpcServer, address: string) => string | undefined;

interface OwnNode {
  readonly datacenter: string;
  readonly nodeName: string;
  readonly addresses: { readonly serfLanAdvertise: { readonly host: string } };
}

/** In another datacenter, the forwarding server is the origin. */
export function originHeader(pool: ServerPool, { datacenter, nodeName, addresses }: OwnNode): OriginHeader {
  const gate = new VersionGate(pool, datacenter);
  // Unlike a connection's source address, the advertised one is the same for all servers.
  const own = `${addresses.serfLanAdvertise.host}@${nodeName}`;
  const canNameNode = originForm.test(own);

  return (server, origin) => {
    if ((server.datacenter ?? datacenter) !== datacenter) return undefined;
    const older = gate.serversBelow(features.originNodes.level);
    const { address, node } = parseOrigin(origin);
    if (node === undefined) {
      if (older.length === 0 && canNameNode) {
        return addressForm.test(address) ? `${address}@${nodeName}` : own;
      }
    } else if (node !== "" && !older.some(({ tags }) => tags["id"] === server.name)) {
      // The first agent may not know a Consul server yet, and names its node to the leader too.
      // `LeaderForwarder` uses the Raft ID as the name.
      return origin;
    }

    return older.length === 0 ? address : undefined;
  };
}

/** Returns the address of an RPC's job; see `parseOrigin`. The sender's host replaces a missing or malformed header. */
export function originOf(named: string, senderHost: string): string {
  return originForm.test(named) ? named : `${addressForm.test(named) ? named : senderHost}@`;
}
