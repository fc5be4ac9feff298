/** A gossip node's UDP socket and TCP listener, bound to the same port. */
import { bindErrorMessage } from "../../lib/text/bind-text.ts";
import { messageOf } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import {
  hostPort,
  type Connection,
  type Net,
  type NetAddress,
  type NetListener,
  type UdpSocket,
} from "../../lib/net.ts";
import { GossipError } from "./gossip-error.ts";

/** Maximum attempts to find an ephemeral port that is also free for UDP. */
const attemptsMax = 10;

export interface GossipSockets {
  /** Bound address, with the actual port if 0 was requested. */
  readonly address: NetAddress;
  send(to: NetAddress, bytes: Uint8Array, node: string): void;
  close(): Promise<void>;
}

export interface SocketEvents {
  readonly datagram: (bytes: Uint8Array, from: NetAddress) => void;
  readonly connection: (connection: Connection) => void;
}

/** Binds TCP and UDP. Rejects with Consul's message in a `GossipError`. */
export async function openGossipSockets(
  net: Net,
  at: NetAddress,
  events: SocketEvents,
): Promise<GossipSockets> {
  for (let attempt = 1; ; attempt += 1) {
    const listener = await listen(net, at, events);
    try {
      const udp = await net.bindUdp(listener.address, events.datagram);
      return together(listener, udp);
    } catch (error) {
      await listener.close();
      const isTaken = error instanceof NetworkError && error.errno === "EADDRINUSE";
      if (isTaken && at.port === 0 && attempt < attemptsMax) continue;
      throw refused("UDP", listener.address, error);
    }
  }
}

async function listen(net: Net, at: NetAddress, events: SocketEvents): Promise<NetListener> {
  try {
    return await net.listen(at, events.connection);
  } catch (error) {
    throw refused("TCP", at, error);
  }
}

function together(listener: NetListener, udp: UdpSocket): GossipSockets {
  return {
    address: listener.address,
    send: (to, bytes, node) => udp.send(to, bytes, node),
    close: async () => {
      udp.close();
      await listener.close();
    },
  };
}

function refused(protocol: "TCP" | "UDP", at: NetAddress, cause: unknown): GossipError {
  const reason = bindErrorMessage(protocol === "TCP" ? "tcp" : "udp", hostPort(at), {
    errno: cause instanceof NetworkError ? cause.errno : "",
    message: messageOf(cause),
  });
  return new GossipError(
    `Could not set up network transport: failed to obtain an address: ` +
      `Failed to start ${protocol} listener on ${JSON.stringify(at.host)} port ${at.port}: ${reason}`,
    { cause },
  );
}
