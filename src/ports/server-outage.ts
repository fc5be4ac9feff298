/** Tells the parts of a client agent that can do without servers when to stop waiting for them. */

/** `unreachable`: no server accepts a connection. `stalled`: they are silent, or have no leader. */
export type Outage = "unreachable" | "stalled";

export interface OutageSource {
  /** Calls `onOutage` at most once, and only on evidence from after this call. Disposing ends the watch. */
  watch(onOutage: (outage: Outage) => void): Disposable;
}
