/**
 * A UDP server whose replies come from the address that was asked, since clients drop any other.
 *
 * A wildcard socket sends from the address of the route, and neither runtime offers IP_PKTINFO. So each local address
 * gets a socket of its own, as in BIND. The wildcard socket serves the remaining ones.
 */
import type { NetAddress, ServeDatagram, UdpSocket } from "../../lib/net.ts";
import { localAddresses } from "../host/network.ts";
import { bindDatagrams } from "./udp.ts";

/** Pause between scans for each 100 addresses, which bounds the idle cost on hosts with many containers. */
const scanIntervalMs = 3_000;
/** Bounds the file descriptors: IPVS gives a Kubernetes node an address for each service. */
const socketsMax = 256;

/** Rejects with the system's error if `at` cannot be bound. */
export async function serveDatagrams(
  at: NetAddress,
  serve: ServeDatagram,
): Promise<Pick<UdpSocket, "close">> {
  const isWildcard = at.host === "0.0.0.0" || at.host === "::";
  const bind = async (address: NetAddress): Promise<UdpSocket> => {
    const socket: UdpSocket = await bindDatagrams(address, (bytes, from) => serve(bytes, from, socket), {
      sharesPort: isWildcard,
    });
    return socket;
  };

  const main = await bind(at);
  if (!isWildcard) return main;

  const sockets = new Map<string, UdpSocket>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isClosed = false;
  const scan = async (): Promise<void> => {
    const all = localAddresses() ?? [...sockets.keys()];
    // A link-local IPv6 address cannot be bound without its zone.
    const served = all.filter(
      (host) => !host.includes(":") || (at.host === "::" && !host.startsWith("fe80:")),
    );
    const wanted = new Set(served.slice(0, socketsMax));

    for (const [host, socket] of sockets) {
      if (wanted.delete(host)) continue;
      socket.close();
      sockets.delete(host);
    }
    for (const host of wanted) {
      // Fails during IPv6 duplicate address detection, for example. The next scan retries.
      const socket = await bind({ host, port: main.address.port }).catch(() => undefined);
      if (isClosed) return socket?.close();
      if (socket !== undefined) sockets.set(host, socket);
    }

    timer = setTimeout(() => void scan(), scanIntervalMs * Math.max(1, all.length / 100)).unref();
  };

  await scan();
  return {
    close: () => {
      isClosed = true;
      clearTimeout(timer);
      for (const socket of [main, ...sockets.values()]) socket.close();
    },
  };
}
