/** The CAs that outgoing connections trust unless others are configured. */
import { readFileSync } from "node:fs";
// Node 20 fails to load a module that imports `getCACertificates` by name.
import * as tls from "node:tls";
import { parsed } from "./key-pair.ts";

/** Returns the runtime's CAs and the host's, of which it misses some by default. `undefined` selects its default. */
export function listedAuthorities(): string[] | undefined {
  const { getCACertificates: list } = tls as Partial<typeof tls>;
  if (list !== undefined) return [...new Set([...list("default"), ...list("system")])];
  // With `allowPartialTrustChain`, Node 20's default lacks the extra CAs.
  const extra = parsed(() => readFileSync(process.env["NODE_EXTRA_CA_CERTS"] ?? "", "utf8"));
  return extra === undefined ? undefined : [...tls.rootCertificates, extra];
}

/** Like `listedAuthorities`, for a caller that adds CAs and so cannot use the runtime's default. */
export function systemAuthorities(): string[] {
  return listedAuthorities() ?? [...tls.rootCertificates];
}
