/**
 * Retained reads: replies that come with their recorded dependencies, so that a response can be served again.
 *
 * A server watches what its read has recorded. Another agent holds a ticket for that watch, and has the server confirm
 * it for each use (`rpc/tickets.ts`). Either way, a confirmed reply is the one that the read would return now, with the
 * same index, permissions and consistency.
 */

/** Milliseconds since the serving server's last leader contact, or `undefined` if the reply is outdated. */
export type Confirmation = number | undefined;

/** All that a reply depends on. It does not hold the reply. Dispose of it with the last copy. */
export interface Dependency extends Disposable {
  /** Confirms one use of the reply. Returns a promise, which never rejects, if it must ask another server. */
  confirm(): Confirmation | Promise<Confirmation>;
  /**
   * Guarantees the reply without further confirmations, until `revoke` is called. That precedes the visibility of any
   * change. Returns `undefined` except on a leader within its leader lease.
   */
  guarantee?(revoke: () => void): Guarantee | undefined;
  /** Adjusts this server's gauge of blocking queries by those that share an RPC. It also works after disposal. */
  readonly countWaiting?: ((by: number) => void) | undefined;
}

export interface Guarantee extends Disposable {
  /** Time left of the leader lease and the token's lifetime. */
  readonly validForMs: number;
  /** Records the metrics of one use. */
  readonly measureUse?: () => void;
}

export interface RetainedReply<R> {
  readonly reply: R;
  /** `undefined` if the reply must not be served again. */
  readonly dependency: Dependency | undefined;
}
