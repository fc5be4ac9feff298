/** A CA whose certificates outlast any run. Each one suits a server, a client agent and a checked service. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createAuthority, createCertificate } from "../../src/runtime/cli/certificates.ts";

export interface Authority {
  readonly caFile: string;
  /** Writes a new certificate and key, which replace earlier ones of that name. */
  issue(name: string): Promise<Record<"ca_file" | "cert_file" | "key_file", string>>;
}

export async function createAuthorityIn(folder: string): Promise<Authority> {
  const validity = { days: 365, nowMs: Date.now() };
  const authority = await createAuthority({ ...validity, commonName: "", permittedDnsNames: [], uris: [] });
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const caFile = write("ca.pem", authority.cert);

  return {
    caFile,
    issue: async (name) => {
      const { cert, key } = await createCertificate({
        ...validity,
        authority,
        commonName: name,
        dnsNames: ["server.dc1.consul", "localhost"],
        ipAddresses: [],
        roles: ["server", "client"],
      });
      return {
        ca_file: caFile,
        cert_file: write(`${name}.pem`, cert),
        key_file: write(`${name}-key.pem`, key),
      };
    },
  };
}
