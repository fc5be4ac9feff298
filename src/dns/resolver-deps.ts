/** The resolver's dependencies, client and response types. */
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { MetricLabel, Metrics } from "../lib/metrics.ts";
import type { Retention } from "../lib/retention/retention.ts";
import type { DnsMessage } from "../wire/dns/message.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import type { Recursors } from "./recursor.ts";
import type { DnsSettings } from "./settings.ts";
import type { DnsNetwork } from "./answers/trim.ts";

export interface ResolverDeps {
  /** Returns the current settings, which may be reloaded. */
  readonly settings: () => DnsSettings;
  readonly rpc: Rpc;
  readonly recursors: Recursors;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Labels for latency metrics: the node name. */
  readonly timerLabels: readonly MetricLabel[];
  /** ACL token for catalog reads. */
  readonly token: () => string;
  /** Holds the answers to recurring questions. Without it, none is retained. */
  readonly retention: Retention | undefined;
  /** Stale reads need no other agent, so a second read of a name is cheap. */
  readonly hasLocalCatalog: boolean;
  /** Uniform integer below `limit`, for random order. */
  random(limit: number): number;
}

export interface DnsClient {
  readonly network: DnsNetwork;
  /** IP address. */
  readonly address: string;
}

/** A locally built message, or an already encoded response. */
export type DnsReply =
  | { readonly kind: "message"; readonly message: DnsMessage }
  | { readonly kind: "bytes"; readonly bytes: Uint8Array };
