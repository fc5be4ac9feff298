/** The CAs that outgoing connections trust unless others are configured. */
import { X509Certificate } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
// Node 20 fails to load a module that imports `getCACertificates` by name.
import * as tls from "node:tls";
import { once } from "../../lib/once.ts";
import { splitPlainCertificates } from "../../lib/tls/pem.ts";
import { readTextOrEmpty } from "../host/read-text.ts";
import { parsed } from "./key-pair.ts";

/** Returns the runtime's CAs and the host's, of which it misses some by default. `undefined` selects its default. */
export function listedAuthorities(): string[] | undefined {
  const exclusive = exclusiveAuthorities();
  if (exclusive !== undefined) return exclusive;

  const { getCACertificates: list } = tls as Partial<typeof tls>;
  if (list !== undefined) return [...new Set([...list("default"), ...list("system")])];
  // With `allowPartialTrustChain`, Node 20's default lacks the extra CAs.
  const extra = readTextOrEmpty(process.env["NODE_EXTRA_CA_CERTS"] ?? "");
  return extra === "" ? undefined : [...tls.rootCertificates, extra];
}

/** Like `listedAuthorities`, for a caller that adds CAs and so cannot use the runtime's default. */
export function systemAuthorities(): string[] {
  return listedAuthorities() ?? [...tls.rootCertificates];
}

/**
 * Returns the CAs of `SSL_CERT_FILE`, `SSL_CERT_DIR` and `NODE_EXTRA_CA_CERTS` if they replace the built-in roots.
 * As in Go, that takes both of the first two, on Linux. An empty list trusts nothing.
 */
export function exclusiveAuthorities(): string[] | undefined {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: folders } = process.env;
  if (process.platform !== "linux" || !file || !folders) return undefined;
  return [...readAuthoritiesOnce()];
}

const readAuthoritiesOnce = once(readAuthorities);

/** Skips unreadable files and damaged certificates, as Go does. Bun's own list would end at a damaged one. */
function readAuthorities(): readonly string[] {
  const {
    SSL_CERT_FILE: file = "",
    SSL_CERT_DIR: folders = "",
    NODE_EXTRA_CA_CERTS: extra = "",
  } = process.env;
  const paths = [file, extra];
  for (const folder of folders.split(":")) {
    for (const name of parsed(() => readdirSync(folder)) ?? []) paths.push(join(folder, name));
  }

  const found = new Set(paths.flatMap((path) => splitPlainCertificates(readTextOrEmpty(path))));
  return [...found].filter((pem) => parsed(() => new X509Certificate(pem)) !== undefined);
}
