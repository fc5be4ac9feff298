/** Settings of a yamux session. */
export interface YamuxOptions {
  /** Limit on inbound streams awaiting accept; more are reset. Also limits unacknowledged outbound streams. */
  readonly backlogMax: number;
  /** Limit on concurrent inbound streams; more are reset. Not part of the protocol. */
  readonly peerStreamsMax: number;
  /** Receive window of each stream. Both sides start with the protocol's 256 KiB; it is not negotiated. */
  readonly windowBytes: number;
  readonly keepAliveIntervalMs: number;
  /** The session fails if a ping is unacknowledged for this long. */
  readonly pingTimeoutMs: number;
  /** The session fails if a new stream is unacknowledged for this long. */
  readonly openTimeoutMs: number;
  /** A locally half-closed stream is reset after this long. */
  readonly closeTimeoutMs: number;
}

/** Source: protocol reference, RPC section 2 (yamux 0.1.1's defaults), except `peerStreamsMax`. */
export const defaultYamuxOptions: YamuxOptions = {
  backlogMax: 256,
  peerStreamsMax: 131_072,
  windowBytes: 256 * 1024,
  keepAliveIntervalMs: 30_000,
  pingTimeoutMs: 10_000,
  openTimeoutMs: 75_000,
  closeTimeoutMs: 300_000,
};

/** The order in which streams open once the backlog is full. */
export type OpenPriority = "normal" | "low";
