/** Carries the address of a request's caller between agents, so that it keeps its own turn at each. */
import { features } from "../wire/gossip/features.ts";
import { VersionGate, type ServerPool } from "../wire/gossip/version-gate.ts";
import type { RpcServer } from "./service.ts";

/** Returns `RpcPoolDeps.acceptsOrigin`. In another datacenter, the forwarding server is the origin. */
export function originSupport(pool: ServerPool, datacenter: string): (server: RpcServer) => boolean {
  const gate = new VersionGate(pool, datacenter);
  return (server) => (server.datacenter ?? datacenter) === datacenter && gate.has(features.origins);
}

/** Returns the origin that a request names if it looks like an IP address, and else the sender's host. */
export function originOf(named: string, senderHost: string): string {
  return named !== "" && /^[\da-f.:]{2,45}$/u.test(named) ? named : senderHost;
}
