/** Connects to a host with several addresses, by Happy Eyeballs (RFC 8305). The runtimes abandon a slow address. */
import { connect, isIP, type Socket, type TcpNetConnectOpts } from "node:net";
import { errnoOf, messageOf } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { guarded } from "../../lib/errors/unexpected.ts";
import { dialedAddresses } from "../../lib/ip.ts";
import { hostPort } from "../../lib/net.ts";
import type { ResolveHost } from "../net/addresses.ts";

/** Delay before the next address is tried in parallel, as in Go. */
const attemptDelayMs = 300;

export type SocketOptions = Omit<TcpNetConnectOpts, "host">;

/** Resolves `host`, and connects to its first reachable address. Rejects with `NetworkError`. */
export async function connectHost(
  { host, resolveHost }: { readonly host: string; readonly resolveHost: ResolveHost },
  options: SocketOptions,
  signal: AbortSignal,
): Promise<Socket> {
  const found = await resolveHost(host || "localhost", signal).catch((cause: unknown) => {
    const errno = signal.aborted ? "ETIMEDOUT" : errnoOf(cause instanceof Error ? cause.cause : undefined);
    throw new NetworkError(`dial tcp: ${messageOf(cause)}`, { errno, address: undefined, cause });
  });
  return connectFirst(found.flatMap(dialedAddresses), options, signal);
}

/**
 * Connects to the first reachable address. A slow attempt continues beside the next. Rejects with a `NetworkError` for
 * the first address, as Go does; if `signal` aborts that attempt, it counts as timed out.
 */
export function connectFirst(
  addresses: readonly string[],
  options: SocketOptions,
  signal: AbortSignal,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const [first = ""] = addresses;
    const order = alternateFamilies(addresses);
    const pending = new Set<Socket>();
    let next = 0;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let failure: unknown;

    const settle = (winner?: Socket): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", giveUp);
      for (const socket of pending) if (socket !== winner) socket.destroy();
      pending.clear();
      if (winner !== undefined) return resolve(winner);

      const cause = failure ?? timeoutError(hostPort({ host: first, port: options.port }));
      reject(new NetworkError(messageOf(cause), { errno: errnoOf(cause), address: first, cause }));
    };
    const giveUp = (): void => settle();

    const fail = (error: Error): void => {
      failure = error;
      settle();
    };

    const tryNext = guarded(fail, () => {
      clearTimeout(timer);
      const host = order[next];
      next += 1;
      if (host === undefined) {
        if (pending.size === 0) settle();
        return;
      }

      const socket = connect({ ...options, host });
      pending.add(socket);
      socket.once("connect", () => settle(socket));
      // Stays attached for the life of the socket, so that a late error is not unhandled.
      socket.on("error", (error) => {
        if (!pending.delete(socket)) return;
        if (host === first) failure = error;
        tryNext();
      });
      if (next < addresses.length) timer = setTimeout(tryNext, attemptDelayMs);
    });

    signal.addEventListener("abort", giveUp);
    if (signal.aborted) giveUp();
    else tryNext();
  });
}

/** Keeps a family whose packets are dropped from delaying the other by more than one attempt (RFC 8305, section 4). */
export function alternateFamilies(addresses: readonly string[]): readonly string[] {
  const family = isIP(addresses[0] ?? "");
  const preferred = addresses.filter((one) => isIP(one) === family);
  const others = addresses.filter((one) => isIP(one) !== family);
  return [
    ...preferred.flatMap((one, at) => [one, ...others.slice(at, at + 1)]),
    ...others.slice(preferred.length),
  ];
}

function timeoutError(address: string): Error {
  return Object.assign(new Error(`dial tcp ${address}: i/o timeout`), { code: "ETIMEDOUT" });
}
