/** Query parameters shared by many operations. `docs/reference/http-api.md` explains each group once. */
import { duration, flag, text, texts, integerParameter } from "./operation.ts";

/** Accepted by every request that a server handles. */
export const datacenter = { dc: text("Datacenter to query. Defaults to the agent's own.") } as const;

/** Consistency modes. */
export const consistency = {
  stale: flag("Lets any server respond, even one that lags behind or has no leader."),
  consistent: flag("Makes the leader verify its leadership before responding."),
  leader: flag("Requires the leader to respond, overriding `discovery_max_stale`."),
  max_stale: duration("Like `stale`, but retries on the leader if the result is staler than this."),
} as const;

/** Blocking queries. */
export const blocking = {
  index: integerParameter("Blocks until the result's `X-Consul-Index` exceeds this value."),
  wait: duration("Maximum time to block. The default is `5m`, and the limit is `10m`."),
} as const;

export const filter = {
  filter: text('[Filter expression](filters.md), such as `Port == 80 or "web" in Tags`.'),
} as const;

export const cached = {
  cached: flag("Serves the response from the [agent cache](../build/watches.md#agent-cache)."),
} as const;

export const centralConfig = {
  "merge-central-config": flag("Merges central config defaults into proxies and gateways."),
} as const;

export const pages = {
  limit: integerParameter("Maximum number of results."),
  after: text("Pagination cursor: the `X-Proconsul-Next` header of the previous page."),
} as const;

/** Accepted by catalog reads. */
export const peer = {
  peer: text("Reads data imported from this peer instead of local data."),
} as const;
export const near = {
  near: text("Sorts by round-trip time from this node; `_agent` means the agent's node."),
} as const;
export const tags = {
  tag: texts("Filters instances by tag. If repeated, all tags must match."),
} as const;

export const nodeMeta = {
  "node-meta": texts("Filters by node metadata, given as `key:value`."),
} as const;

export const passing = {
  passing: flag(
    "Returns only instances whose checks are all passing, and those that a " +
      "[minimum healthy share](../build/health-checks.md#minimum-healthy-share) keeps.",
  ),
} as const;

export const timestamps = {
  timestamps: flag(
    "Adds `LastTransition` to each check: the time of its last status change, by the leader's clock.",
  ),
} as const;

/** Accepted by writes of keys and by transactions. */
export const idempotency = {
  "idempotency-key": text(
    "Applies a repeated request once; see [Retries](../build/retries.md). The key has up to 128 characters, and must be " +
      "unique among all tokens of the namespace. A retry gets status 422 if it differs from the first request, if it has " +
      "`get` or catalog operations, or if its results are no longer stored. An older agent or server on the request's path ignores the key.",
  ),
  "idempotency-age": duration(
    "Marks the request as a retry, and gives the time since the first attempt. It gets status 500 if the servers " +
      "[may have forgotten its key](../build/retries.md#limits).",
  ),
} as const;

/** Parameters of blocking queries against server state. */
export const reads = { ...datacenter, ...consistency, ...blocking } as const;
