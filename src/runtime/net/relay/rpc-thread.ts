/** The main thread's handle on one RPC thread. */
import type { Worker } from "node:worker_threads";
import { must, unreachable } from "../../../lib/assert.ts";
import type { Connection } from "../../../lib/net.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { TlsHandshakeError } from "../../../lib/errors/tls-refusal.ts";
import type { RpcTlsMode, SecureConnection } from "../../../rpc/rpc-tls.ts";
import { BatchPort } from "../../threads/batch-port.ts";
import { SocketThread, type OwnedSocket } from "../../threads/socket-thread.ts";
import type { AcceptRules } from "../../tls/rpc-acceptor.ts";
import { fromPayload, type ToMain, type ToThread } from "./messages.ts";
import { RelayedConnection } from "./relayed-connection.ts";

/** A socket without an owner, and the addresses that it had. */
export interface DetachedSocket extends Pick<Connection, "local" | "remote"> {
  readonly fd: number;
}

export interface RelayedHandshake {
  readonly mode: RpcTlsMode;
  readonly rules: AcceptRules;
  /** Bytes already read. */
  readonly rest: Uint8Array;
}

interface Relayed extends OwnedSocket {
  readonly connection: RelayedConnection;
  readonly handshake: ReturnType<typeof Promise.withResolvers<SecureConnection>> | undefined;
}

const threadEndedText = "the connection's thread has ended";

export class RpcThread {
  /** Exposed for tests. */
  readonly worker: Worker;
  readonly exited: Promise<void>;
  readonly #thread: SocketThread<Relayed>;
  readonly #port: BatchPort<ToThread, ToMain>;
  /** The rules that the thread has. */
  readonly #rules = new Map<RpcTlsMode, AcceptRules>();

  constructor(crashed: (reason: string) => void) {
    this.#thread = new SocketThread("rpc", {}, { crashed });
    ({ worker: this.worker, exited: this.exited } = this.#thread);
    this.#port = new BatchPort(this.worker, (message) => this.#receive(message));
  }

  get socketCount(): number {
    return this.#thread.socketCount;
  }

  adopt(socket: DetachedSocket): Connection {
    const number = this.#add(socket, undefined);
    this.#port.send(["adopt", number, socket.fd]);
    return must(this.#thread.get(number), "the socket was just added").connection;
  }

  /** Rejects with `TlsHandshakeError`, and closes the socket. */
  secure(socket: DetachedSocket, { mode, rules, rest }: RelayedHandshake): Promise<SecureConnection> {
    if (this.#rules.get(mode) !== rules) this.#port.send(["rules", mode, rules]);
    this.#rules.set(mode, rules);
    const handshake = Promise.withResolvers<SecureConnection>();
    this.#port.send(["handshake", this.#add(socket, handshake), socket.fd, mode, rest]);
    return handshake.promise;
  }

  /** Ends the thread after it has handled the earlier messages. */
  stop(): void {
    this.#thread.expectStop();
    this.#port.send(["close"]);
  }

  #add(socket: DetachedSocket, handshake: Relayed["handshake"]): number {
    return this.#thread.add((number) => {
      const connection = new RelayedConnection(number, socket, (message) => this.#port.send(message));
      const closed = (): void => {
        handshake?.reject(new TlsHandshakeError(threadEndedText, {}));
        connection.closed(failure(threadEndedText));
      };
      return { fd: socket.fd, connection, handshake, closed };
    });
  }

  #receive(message: ToMain): void {
    const thread = this.#thread;
    switch (message[0]) {
      case "data":
        return thread.get(message[1])?.connection.received(fromPayload(message[2]));
      case "written":
        return thread.get(message[1])?.connection.written(message[2]);
      case "ended":
        return thread.get(message[1])?.connection.received("ended");
      case "closed":
        return thread
          .take(message[1])
          ?.connection.closed(message[2] === undefined ? undefined : failure(message[2]));
      case "secured": {
        const [, number, protocol, problem] = message;
        const socket = thread.get(number);
        return socket?.handshake?.resolve({
          connection: socket.connection,
          protocol,
          serverProblem: () => problem,
        });
      }
      case "refused":
        return thread
          .take(message[1])
          ?.handshake?.reject(new TlsHandshakeError(message[2], { certificate: message[3] }));
      case "stopped":
        return void this.worker.terminate();
      default:
        unreachable(message);
    }
  }
}

function failure(text: string): NetworkError {
  return new NetworkError(text, { errno: "", address: undefined, cause: undefined });
}
