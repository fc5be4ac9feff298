/** Query metadata headers. KV, session, coordinate and transaction reads have no effective consistency header. */
export interface ReadMeta {
  readonly Index: number;
  readonly KnownLeader: boolean;
  readonly LastContact: number;
  readonly ResultsFilteredByACLs?: boolean;
}

/** Returns the index, leader and last contact headers. The index is never 0, or clients would poll without blocking. */
export function readHeaders(meta: ReadMeta): Record<string, string> {
  // Every read passes here, and spreading `contactHeaders` would cost more than the rest.
  const headers = {
    "X-Consul-Index": String(Math.max(1, meta.Index)),
    "X-Consul-Knownleader": meta.KnownLeader ? "true" : "false",
    "X-Consul-Lastcontact": lastContactOf(meta),
    "X-Consul-Query-Backend": "blocking-query",
  };
  return meta.ResultsFilteredByACLs === true ? { ...headers, ...aclFilteredHeaders(true) } : headers;
}

export const aclFilteredHeader = "X-Consul-Results-Filtered-By-Acls";

/** Returns the header that reports ACL-filtered results. */
export function aclFilteredHeaders(isHiding: boolean): Record<string, string> {
  return isHiding ? { [aclFilteredHeader]: "true" } : {};
}

/** Leader and contact only, for reads that cannot block. */
export function contactHeaders(meta: Omit<ReadMeta, "Index">): Record<string, string> {
  return {
    "X-Consul-Knownleader": meta.KnownLeader ? "true" : "false",
    "X-Consul-Lastcontact": lastContactOf(meta),
  };
}

function lastContactOf({ LastContact }: Pick<ReadMeta, "LastContact">): string {
  return String(Math.floor(LastContact / 1e6));
}
