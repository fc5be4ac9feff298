/** Moves incoming RPC connections to threads, which run their sockets and TLS. See docs/internals/threads.md. */
import type { Connection } from "../../../lib/net.ts";
import type { SecureConnection } from "../../../rpc/rpc-tls.ts";
import { ThreadGroup, type ThreadGroupOptions } from "../../threads/thread-group.ts";
import { SocketConnection } from "../socket-connection.ts";
import { canHandOffSockets, detachSocket } from "../socket-handoff.ts";
import { RpcThread, type DetachedSocket, type RelayedHandshake } from "./rpc-thread.ts";

export interface RpcThreadsOptions extends ThreadGroupOptions {
  /** Number of open connections on all threads, including the one that is about to move. */
  openCount(): number;
  /** Tests whether a server has this IP address. */
  isServer(host: string): boolean;
}

/** On demand, the main thread keeps this many connections. A few connections share their system calls anyway. */
const localMax = 16;

/** Its methods return `undefined` if the connection stays on the main thread. Otherwise they have taken it. */
export class RpcThreads {
  readonly #options: RpcThreadsOptions;
  readonly #group: ThreadGroup<RpcThread>;

  constructor(options: RpcThreadsOptions) {
    this.#options = options;
    this.#group = new ThreadGroup(options, (crashed) => new RpcThread(crashed));
  }

  get threads(): ReadonlySet<RpcThread> {
    return this.#group.threads;
  }

  /** Returns the replacement of a plaintext connection. */
  relay(connection: Connection): Connection | undefined {
    const moved = this.#detach(connection);
    return moved?.thread.adopt(moved.socket);
  }

  /** Runs a handshake, which rejects with `TlsHandshakeError`. */
  secure(connection: Connection, handshake: RelayedHandshake): Promise<SecureConnection> | undefined {
    // Raft should not take the detour, and the protocol inside is unknown before the handshake.
    const moved = this.#options.isServer(connection.remote.host) ? undefined : this.#detach(connection);
    return moved?.thread.secure(moved.socket, handshake);
  }

  close(): Promise<void> {
    return this.#group.close();
  }

  #detach(
    connection: Connection,
  ): { readonly thread: RpcThread; readonly socket: DetachedSocket } | undefined {
    if (!(connection instanceof SocketConnection) || !this.#isWanted() || !canHandOffSockets())
      return undefined;
    const thread = this.#group.select();
    const fd = thread && connection.handOff(detachSocket);
    if (thread === undefined || fd === undefined) return undefined;
    return { thread, socket: { fd, local: connection.local, remote: connection.remote } };
  }

  #isWanted(): boolean {
    let localCount = this.#options.openCount();
    for (const { socketCount } of this.threads) localCount -= socketCount;
    return !this.#options.isOnDemand || localCount > localMax;
  }
}
