/** Types shared by the simulated network and its streams. */
import { NetworkError } from "../../src/lib/errors/network-error.ts";
import type { NetAddress } from "../../src/lib/net.ts";
import type { ProcessLifetime, Scheduler } from "./scheduler.ts";

/** Initial TCP retransmission timeout; doubles with each loss. */
export const retransmitMs = 200;

/** A process lifetime with a network address. */
export interface Endpoint extends ProcessLifetime {
  readonly address: string;
}

/** The network as a stream sees it. */
export interface Link {
  readonly scheduler: Scheduler;
  /** TCP retransmits with exponential backoff, and stalls without acks. Otherwise it resumes as soon as a cut heals. */
  readonly hasTcpBackoff: boolean;
  /** Reports whether the link is currently up. */
  reaches(from: string, to: string): boolean;
  /** Draws the latency of the next stream segment. */
  streamDelayMs(from: string, to: string): number;
}

/** Builds an OS-style network error. */
export function failure(errno: string, { host, port }: NetAddress): NetworkError {
  return new NetworkError(`${errno} ${host}:${port}`, { errno, address: host, cause: undefined });
}
