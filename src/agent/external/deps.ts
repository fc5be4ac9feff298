/** Dependencies of the monitor, which runs the checks of nodes and services without an agent. */
import type { ExternalChecksConfig } from "../../config/external-checks.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import type { CheckIo } from "../checks/io.ts";
import type { IcmpProbe } from "./icmp.ts";

export interface MonitorDeps {
  readonly config: ExternalChecksConfig;
  readonly nodeName: string;
  readonly datacenter: string;
  /** Called per request, because tokens can change. */
  token(): string;
  readonly rpc: Rpc;
  /** Must use neither proxies nor the agent's own certificate. */
  readonly io: CheckIo;
  readonly icmp: IcmpProbe;
  /** Resolves a host name or IP address to its IP addresses. */
  resolve(host: string, signal: AbortSignal): Promise<readonly string[]>;
  readonly clock: Clock;
  random(limit: number): number;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly outputBytesMax: number;
  /** Minimum time between writes that change only a check's output. */
  readonly outputIntervalMs: number;
}

/** Returns the fields that every request has. */
export function requestFields(deps: MonitorDeps): { readonly Datacenter: string; readonly Token: string } {
  return { Datacenter: deps.datacenter, Token: deps.token() };
}
