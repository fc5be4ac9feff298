/** Lists the CAs that the runtime may trust without a `ca` option. It still verifies each chain itself. */
import { builtinModule, isError, variable } from "../runtime.ts";
import { listFiles } from "./files.ts";

interface NodeTls {
  readonly rootCertificates: readonly string[];
  readonly getCACertificates?: (type: string) => readonly string[];
}

interface NodeFs {
  readFileSync(path: string, encoding: "utf8"): string;
}

const systemBundles = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
];

/** Returns bundles in PEM. */
export function defaultAuthorities(): readonly string[] {
  const { rootCertificates, getCACertificates: list } = builtinModule("node:tls", "TLS") as NodeTls;
  if (list !== undefined) return ["default", "system"].flatMap((type) => orNone(() => list(type)));

  // Node 20 lists neither its extra CAs nor those of `--use-openssl-ca`.
  const fs = builtinModule("node:fs", "TLS") as NodeFs;
  const paths = [
    variable("NODE_EXTRA_CA_CERTS") ?? [],
    variable("SSL_CERT_FILE") ?? systemBundles,
    variable("SSL_CERT_DIR")
      ?.split(":")
      .flatMap((folder) => orNone(() => listFiles(folder))) ?? [],
  ].flat();
  return [...rootCertificates, ...paths.flatMap((path) => orNone(() => [fs.readFileSync(path, "utf8")]))];
}

/** Skips an unreadable source, as the runtime does. */
function orNone(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch (error) {
    if (isError(error)) return [];
    throw error;
  }
}
