/**
 * Parses a job's address. That of an RPC is `ADDRESS@NODE`, where the node's agent received the request from the
 * address, or `ADDRESS@` if the node is unknown. A request that this agent received has no `@`.
 */
export interface CallerOrigin {
  readonly address: string;
  /** `undefined` for this agent, and "" if unknown. */
  readonly node: string | undefined;
}

export function parseOrigin(origin: string): CallerOrigin {
  const at = origin.indexOf("@");
  return at < 0
    ? { address: origin, node: undefined }
    : { address: origin.slice(0, at), node: origin.slice(at + 1) };
}
