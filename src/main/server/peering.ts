/** Builds a server's cluster peering components. */
import { serverSecret } from "../../server/acl/local-access.ts";
import { cachePeerStates, type PeerStates } from "../../server/peering/peer-states.ts";
import type { Server } from "../../server/server.ts";
import { peeringList } from "../../wire/peering/methods.ts";
import type { GrpcStreamDialer } from "../../rpc/grpc/grpc-stream.ts";
import { GrpcPeerDialer } from "../../server/peering/dialer.ts";
import { gatewaysToDial } from "../../server/peering/dial-addresses.ts";
import type { PeeringDeps } from "../../server/peering/deps.ts";
import { StreamTracker } from "../../server/peering/tracker.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { ServerDeps } from "./server-deps.ts";

/** gRPC client for peer clusters. Loads HTTP/2 on first use, since most clusters have no peerings. */
export const peerLines: GrpcStreamDialer = {
  open: async (target, path, timeoutMs) => {
    const { openGrpcStreamClient } = await import("../../runtime/net/grpc-client.ts");
    const { systemNet } = await import("../../runtime/net/system-net.ts");
    return openGrpcStreamClient(systemNet).open(target, path, timeoutMs);
  },
};

/** Peering dependencies of the endpoints, with the stream status tracker. */
export interface OpenedPeering extends PeeringDeps {
  readonly streams: StreamTracker;
}

/** Returns `undefined` if peering is disabled. */
export function openPeering(
  { config, clock, host }: ServerDeps,
  store: StateStore,
): OpenedPeering | undefined {
  // Simulated hosts have no certificates.
  if (!config.peeringEnabled || host !== undefined) return undefined;
  const gateways = (): readonly string[] => gatewaysToDial(store);
  return {
    streams: new StreamTracker(() => clock.wallMs()),
    dialer: new GrpcPeerDialer({ lines: peerLines, clock, gateways }),
    grpcTlsPort: config.ports.grpcTls ?? 0,
  };
}

/** Reads the states of the peerings from the leader, with the servers' own token. */
export function peerStatesOf({ clock }: ServerDeps, server: () => Server): () => Promise<PeerStates> {
  return cachePeerStates(clock, async () => {
    const request = { ...peeringList.request.zero, Token: serverSecret(server().context.store) };
    return (await server().call(peeringList, request)).Peerings ?? [];
  });
}
