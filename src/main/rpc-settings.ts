/** RPC settings shared by clients and servers. */
import type { Config } from "../config/config.ts";
import type { BucketOptions } from "../lib/async/token-bucket.ts";
import type { CallTimeouts } from "../rpc/call-timeout.ts";
import type { RequestLimits } from "../server/request-limits.ts";
import { limit } from "../config/readers.ts";

/** Idle timeout of snapshot transfers. A server sends nothing while it saves or restores its whole state. */
export const snapshotSilenceMs = 600_000;

/** Returns a server's limits on incoming requests. */
export function requestLimits({ limits }: Config): RequestLimits {
  return {
    mode: limits.requestLimitsMode,
    readRate: limits.requestReadRate,
    writeRate: limits.requestWriteRate,
  };
}

/** Returns a client's rate limit on outgoing RPCs. As in Consul, a rate or burst of 0 means the default. */
export function callLimit({ limits }: Config): BucketOptions {
  return { rate: limit(limits.rpcRate), burst: limit(limits.rpcMaxBurst) ?? 1_000 };
}

/** Replaces a timeout of 0 or less, with which Consul sets none. */
export function timeoutOrDayMs(configuredMs: number): number {
  return limit(configuredMs) ?? 86_400_000;
}

/** RPC timeouts from the latest configuration. */
export class ConfiguredTimeouts implements CallTimeouts {
  #config: Config;

  constructor(config: Config) {
    this.#config = config;
  }

  /** Applies `config` to subsequent RPCs. */
  reload(config: Config): void {
    this.#config = config;
  }

  get rpcClientTimeoutMs(): number {
    return timeoutOrDayMs(this.#config.limits.rpcClientTimeoutMs);
  }

  get rpcHoldTimeoutMs(): number {
    return this.#config.limits.rpcHoldTimeoutMs;
  }

  get defaultQueryTimeMs(): number {
    return this.#config.queryTimes.defaultMs;
  }

  get maxQueryTimeMs(): number {
    return this.#config.queryTimes.maxMs;
  }
}

/** Returns a server's limit on RPC connections per client. */
export function clientConnectionsMax({ limits }: Config): number {
  return limits.rpcMaxConnsPerClient ?? Number.MAX_SAFE_INTEGER;
}

/** Returns `undefined` while an RPC rate limit of this agent must count each blocking query. */
export function sharedQueryTimes(config: Config): CallTimeouts | undefined {
  const { rpcRate, requestLimitsMode } = config.limits;
  return limit(rpcRate) === undefined && requestLimitsMode === "disabled"
    ? new ConfiguredTimeouts(config)
    : undefined;
}
