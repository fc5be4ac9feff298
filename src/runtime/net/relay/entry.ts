/** Program of an RPC thread: runs the sockets and the TLS of the connections that the main thread hands over. */
import { parentPort, workerData } from "node:worker_threads";
import { must } from "../../../lib/assert.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Connection } from "../../../lib/net.ts";
import { TlsHandshakeError } from "../../../lib/errors/tls-refusal.ts";
import type { RpcTlsMode } from "../../../rpc/rpc-tls.ts";
import { BatchPort } from "../../threads/batch-port.ts";
import type { SocketThreadData } from "../../threads/socket-thread.ts";
import { RpcAcceptor } from "../../tls/rpc-acceptor.ts";
import { SocketConnection } from "../socket-connection.ts";
import { attachSocket } from "../socket-handoff.ts";
import type { ToMain, ToThread } from "./messages.ts";
import { SocketRelay } from "./socket-relay.ts";

const { adopted } = workerData as SocketThreadData;
const port = new BatchPort<ToMain, ToThread>(must(parentPort ?? undefined, "this must be a thread"), receive);
const acceptors = new Map<RpcTlsMode, RpcAcceptor>();
const relays = new Map<number, SocketRelay>();

function receive(message: ToThread): void {
  if (message[0] === "rules") acceptors.set(message[1], new RpcAcceptor(message[2]));
  else if (message[0] === "adopt") relay(message[1], adopt(message[1], message[2]));
  else if (message[0] === "handshake") void handshake(message);
  // The output of earlier messages is with the kernel by now.
  else if (message[0] === "close") send(["stopped"]);
  // The connection may have closed meanwhile.
  else relays.get(message[1])?.receive(message);
}

function send(message: ToMain): void {
  if (message[0] === "closed") relays.delete(message[1]);
  port.send(message);
}

function adopt(number: number, fd: number): SocketConnection {
  Atomics.store(adopted, 0, number);
  return new SocketConnection(attachSocket(fd));
}

function relay(number: number, connection: Connection): void {
  relays.set(number, new SocketRelay(number, connection, send));
}

async function handshake([, number, fd, mode, received]: Extract<
  ToThread,
  { 0: "handshake" }
>): Promise<void> {
  const acceptor = must(acceptors.get(mode), "the rules must precede a handshake");
  const plain = adopt(number, fd);
  let open: Connection = plain;
  try {
    const secure = await acceptor.accept(plain.release(received));
    open = secure.connection;
    send(["secured", number, secure.protocol, secure.serverProblem()]);
    relay(number, open);
  } catch (error) {
    // A refused handshake has closed its socket.
    if (!(error instanceof TlsHandshakeError)) open.destroy();
    send([
      "refused",
      number,
      messageOf(error),
      error instanceof TlsHandshakeError ? error.certificate : undefined,
    ]);
  }
}
