/**
 * Serf configuration. Each setting affects the whole pool, so all of its agents should use the same values.
 *
 * Source: protocol reference, gossip-serf section 7. Consul 1.9…1.16's values apply where they differ from serf's.
 */

export interface SerfOptions {
  /** Interval between scans for failed and left members to reap. */
  readonly reapIntervalMs: number;
  /** Average interval between reconnect attempts to a failed member, across the whole pool. */
  readonly reconnectIntervalMs: number;
  /** Time before a failed member is reaped. If too short, a node returning from a long outage looks new. */
  readonly reconnectTimeoutMs: number;
  /** Time before a left member is reaped. If too short, a late message may resurrect it. */
  readonly tombstoneTimeoutMs: number;
  /** Retention of buffered intents for unknown nodes. */
  readonly recentIntentTimeoutMs: number;
  /** Maximum number of buffered intents; the oldest is evicted beyond it. */
  readonly recentIntentsMax: number;
  /** Maximum wait for a leave intent's broadcast to finish. */
  readonly broadcastTimeoutMs: number;
  /** Time that a node stays up after leaving, so that the leave propagates. */
  readonly leavePropagateDelayMs: number;
  /** A failed member that rejoins within this time counts as flapping. */
  readonly flapTimeoutMs: number;
  readonly queueCheckIntervalMs: number;
  /** Queue depth at which a warning is logged. */
  readonly queueDepthWarning: number;
  /** Lower bound of the queue depth limit, which is otherwise twice the member count. */
  readonly queueDepthMin: number;
  /** Size of the event and query buffers, in Lamport times. */
  readonly bufferSlots: number;
  /** Maximum number of distinct events or queries per Lamport time. */
  readonly perSlotMax: number;
  /** Maximum number of concurrent local queries. */
  readonly queriesMax: number;
  /** Multiplier of the default query timeout. */
  readonly queryTimeoutMult: number;
  /** Must equal SWIM's value, because the query timeout is measured in gossip rounds. */
  readonly gossipIntervalMs: number;
  /** Must equal SWIM's value. The retransmit limit is this × ceil(log10(n + 1)). */
  readonly retransmitMult: number;
  /** Maximum size of a user event (name and payload), both before and after encoding. */
  readonly userEventBytesMax: number;
  readonly queryBytesMax: number;
  readonly queryResponseBytesMax: number;
}

export const serfLanDefaults: SerfOptions = {
  reapIntervalMs: 15_000,
  reconnectIntervalMs: 30_000,
  reconnectTimeoutMs: 72 * 3_600_000,
  tombstoneTimeoutMs: 24 * 3_600_000,
  recentIntentTimeoutMs: 300_000,
  recentIntentsMax: 65_536,
  broadcastTimeoutMs: 5_000,
  leavePropagateDelayMs: 3_000,
  flapTimeoutMs: 60_000,
  queueCheckIntervalMs: 30_000,
  queueDepthWarning: 1_000_000,
  queueDepthMin: 4_096,
  bufferSlots: 512,
  perSlotMax: 256,
  queriesMax: 1_024,
  queryTimeoutMult: 16,
  gossipIntervalMs: 200,
  retransmitMult: 4,
  userEventBytesMax: 512,
  queryBytesMax: 1_024,
  queryResponseBytesMax: 1_024,
};

export const serfWanDefaults: SerfOptions = { ...serfLanDefaults, gossipIntervalMs: 500 };

/** Hard limit on the size of a user event, regardless of the options. */
export const userEventBytesLimit = 9 * 1024;
