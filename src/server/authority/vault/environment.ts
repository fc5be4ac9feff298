/**
 * The `VAULT_*` variables that take effect in Consul: TLS, the proxy, and the namespace of the token.
 *
 * Consul gives Vault's Go client its own address, token, timeout and retries, so their variables have no effect.
 * Source: github.com/hashicorp/vault/api 1.8.
 */
import { parseGoBool } from "../../../lib/go/bool.ts";
import { CaError } from "../ca-store.ts";
import type { ExternalHost } from "../external.ts";
import type { VaultSettings } from "./settings.ts";

/** Fills in absent settings from the environment. Throws `CaError` for an invalid variable. */
export function withVaultEnvironment(
  settings: VaultSettings,
  { environment }: Pick<ExternalHost, "environment">,
): VaultSettings {
  const configured = settings.connection;
  const skipsVerify = parseGoBool(environment("VAULT_SKIP_VERIFY") || "false");
  if (skipsVerify === undefined) throw new CaError("could not parse VAULT_SKIP_VERIFY: use true or false");

  const pair = { certFile: environment("VAULT_CLIENT_CERT"), keyFile: environment("VAULT_CLIENT_KEY") };
  if ((pair.certFile === "") !== (pair.keyFile === "")) {
    throw new CaError("both VAULT_CLIENT_CERT and VAULT_CLIENT_KEY must be provided");
  }

  const trust = {
    caFile: environment("VAULT_CACERT"),
    caPem: environment("VAULT_CACERT_BYTES"),
    caPath: environment("VAULT_CAPATH"),
  };
  return {
    ...settings,
    // The mounts keep the configured namespace, as in Consul: their paths may include the variable's.
    namespace: settings.namespace || environment("VAULT_NAMESPACE"),
    connection: {
      ...configured,
      ...(configured.caFile === "" && configured.caPath === "" ? trust : {}),
      ...(configured.certFile === "" || configured.keyFile === "" ? pair : {}),
      serverName: configured.serverName || environment("VAULT_TLS_SERVER_NAME"),
      skipsVerify: configured.skipsVerify || skipsVerify,
      proxy: environment("VAULT_PROXY_ADDR") || environment("VAULT_HTTP_PROXY"),
    },
  };
}
