/**
 * Implements the UDP sockets of `lib/net.ts`. On Bun, the datagrams of one tick are sent in one system call. Node
 * uses `dgram`.
 */
import { createSocket } from "node:dgram";
import type { NetAddress, UdpSocket } from "../../lib/net.ts";
import { DatagramQueue } from "./datagram-queue.ts";

export type Receive = (bytes: Uint8Array, from: NetAddress) => void;

/** Rejects with the system's error if the address cannot be bound. */
export function bindDatagrams(at: NetAddress, receive: Receive): Promise<UdpSocket> {
  return typeof Bun === "undefined" ? bindOnNode(at, receive) : bindOnBun(at, receive);
}

async function bindOnBun(at: NetAddress, receive: Receive): Promise<UdpSocket> {
  const socket = await Bun.udpSocket({
    hostname: at.host,
    port: at.port,
    binaryType: "uint8array",
    socket: {
      data: (...[, bytes, port, host]) => receive(bytes, { host, port }),
      drain: () => flush(),
      // ICMP errors from an unreachable peer must not close the socket.
      error: () => undefined,
    },
  });
  const queue = new DatagramQueue(socket);
  let isFlushing = false;
  let isClosed = false;
  const flush = (): void => {
    isFlushing = false;
    if (!isClosed) queue.flush();
  };
  return {
    address: { host: at.host, port: socket.port },
    send: (to, bytes) => {
      if (isClosed) return;
      if (!isFlushing) setImmediate(flush);
      isFlushing = true;
      queue.add(bytes, to.port, to.host);
    },
    close: () => {
      if (isClosed) return;
      flush();
      isClosed = true;
      socket.close();
    },
  };
}

function bindOnNode(at: NetAddress, receive: Receive): Promise<UdpSocket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket({ type: at.host.includes(":") ? "udp6" : "udp4" });
    let isClosed = false;
    socket.once("error", reject);
    socket.bind({ address: at.host, port: at.port, exclusive: true }, () => {
      // ICMP errors from an unreachable peer must not close the socket.
      socket.on("error", () => undefined);
      socket.on("message", (bytes, from) => {
        const plain = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
        receive(plain, { host: from.address, port: from.port });
      });
      const { port } = socket.address();
      resolve({
        address: { host: at.host, port },
        send: (to, bytes) => {
          if (!isClosed) socket.send(bytes, to.port, to.host, () => undefined);
        },
        close: () => {
          if (isClosed) return;
          isClosed = true;
          socket.close();
        },
      });
    });
  });
}
