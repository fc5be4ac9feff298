/** The certificate that a client requests through auto-config or auto-encrypt. */
import type { Config } from "../../config/config.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseIp, unpackIp } from "../../lib/ip.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";

/** Generates a private key and a CSR. The servers fill in the trust domain. */
export async function certificateRequest(
  config: Config,
): Promise<{ readonly key: string; readonly request: string }> {
  const { datacenter, nodeName: agent } = config;
  // Import lazily: the certificate library is slow to load.
  const { leafTools } = await import("../../runtime/certificates/leaf-tools.ts");
  return leafTools.request({
    uri: renderSpiffeId({ kind: "agent", host: "unknown", partition: "default", datacenter, agent }),
    ...requestedNames(config),
  });
}

function requestedNames({ settings }: Config): Record<"dnsNames" | "ipAddresses", readonly string[]> {
  const names =
    settings.bool("auto_encrypt.tls") === true
      ? { dns: settings.strings("auto_encrypt.dns_san"), ip: settings.strings("auto_encrypt.ip_san") }
      : { dns: settings.strings("auto_config.dns_sans"), ip: settings.strings("auto_config.ip_sans") };
  return { dnsNames: ["localhost", ...names.dns], ipAddresses: ["127.0.0.1", "::1", ...names.ip] };
}

/** Tests whether a certificate's SANs differ from the configured ones. False if it cannot be parsed. */
export function hasOtherNames(config: Config, pem: string): boolean {
  const render = (names: readonly string[], addresses: readonly Uint8Array[]): string =>
    [...new Set([...names.map((name) => name.toLowerCase()), ...addresses.map((ip) => unpackIp(ip) ?? "")])]
      .toSorted()
      .join();
  const { dnsNames, ipAddresses } = requestedNames(config);
  const wanted = render(
    dnsNames,
    ipAddresses.map((text) => parseIp(text)).filter((ip) => ip !== undefined),
  );

  try {
    const { names } = readLeaf(pem);
    return render(names?.dnsNames ?? [], names?.addresses ?? []) !== wanted;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return false;
  }
}
