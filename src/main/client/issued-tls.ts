import type { IssuedTls } from "../../runtime/tls/agent-tls.ts";
import type { AutoConfigResponse } from "../../wire/structs/auto-config.ts";

/** Extracts the TLS material for server connections from an auto-config response. */
export function issuedTls({ Config: pushed, CARoots: roots, ...response }: AutoConfigResponse): IssuedTls {
  return {
    cert: response.Certificate?.CertPEM ?? "",
    key: response.Certificate?.PrivateKeyPEM ?? "",
    serverAuthorities: response.ExtraCACertificates,
    clientAuthorities: (roots?.Roots ?? []).map(({ RootCert }) => RootCert),
    verifyServerHostname: pushed?.TLS?.VerifyServerHostname === true,
  };
}
