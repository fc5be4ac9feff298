/**
 * Server discovery service, which consul-dataplane watches to find ready servers.
 *
 * Source: Consul 1.16, proto-public/pbserverdiscovery.
 */
import { protoBool, protoString } from "../wire/protobuf/fields.ts";
import { protoList, protoMessage } from "../wire/protobuf/message.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { catalogNodes } from "../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { parseHostPort } from "../lib/net.ts";
import { requireToken, tokenOf, type AuthDeps } from "./auth.ts";
import { requestOf, streaming, type GrpcService } from "./service.ts";
import { DedupingSender } from "./watch.ts";

export interface ReadyServer {
  readonly id: string;
  /** LAN IP address. */
  readonly address: string;
  readonly version: string;
}

/** This server's view of the ready servers. */
export interface ReadyServers {
  /** Empty until there is a leader. */
  current(): readonly ReadyServer[];
  /** Calls `onChange` whenever the list may have changed. */
  watch(onChange: () => void): Disposable;
}

export interface ServerDiscoveryDeps extends AuthDeps {
  readonly servers: ReadyServers;
  readonly rpc: Rpc;
  readonly datacenter: string;
}

const WatchRequest = protoMessage({ isWan: [1, protoBool] });
const Server = protoMessage({ id: [1, protoString], address: [2, protoString], version: [3, protoString] });
const Servers = protoMessage({ servers: [1, protoList(Server)] });

export function serverDiscoveryService(deps: ServerDiscoveryDeps): GrpcService {
  return {
    name: "hashicorp.consul.serverdiscovery.ServerDiscoveryService",
    methods: {
      WatchServers: streaming(async (call) => {
        const { isWan } = await requestOf(call, WatchRequest);
        await requireToken(deps, call);

        const sender = new DedupingSender(call);
        let hasChanged = true;
        let wake = (): void => undefined;
        using watching = deps.servers.watch(() => {
          hasChanged = true;
          wake();
        });
        void watching;
        call.signal.addEventListener("abort", () => wake());

        while (!call.signal.aborted) {
          if (!hasChanged) {
            await new Promise<void>((resolve) => (wake = resolve));
            continue;
          }

          hasChanged = false;
          const found = deps.servers.current();
          const servers = isWan ? await withWanAddresses(deps, found, tokenOf(call)) : found;
          if (servers.length > 0) await sender.send(Servers.encode({ servers }));
        }
      }),
    },
  };
}

/** Substitutes the servers' WAN addresses from the catalog. */
async function withWanAddresses(
  { rpc, datacenter }: ServerDiscoveryDeps,
  servers: readonly ReadyServer[],
  token: string,
): Promise<readonly ReadyServer[]> {
  const { Nodes } = await rpc.call(
    catalogNodes,
    DCSpecificRequest.make({ Datacenter: datacenter, AllowStale: true, Token: token }),
  );
  const addresses = new Map((Nodes ?? []).map((node) => [node.ID, node.TaggedAddresses?.["wan"]]));
  return servers.map((server) => {
    const address = addresses.get(server.id);
    return address === undefined ? server : { ...server, address: parseHostPort(address)?.host ?? address };
  });
}
