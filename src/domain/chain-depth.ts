/** Limits on the depth of a discovery chain. A deeper one would take seconds to validate. */
export const chainDepthMax = {
  /** Splitters in a row. Every server checks this when it applies an entry, so it must never change. */
  splitters: 500,
  /** Splitters and redirects in a row. Only the leader checks this, before it proposes an entry. */
  hops: 512,
} as const;
