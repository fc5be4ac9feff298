/** TLS material for health checks: the agent's RPC certificate and CA, if `enable_agent_tls_for_checks` is set. */
import type { Config } from "../../config/config.ts";
import { readTlsMaterial, type TlsMaterial, type TlsReader } from "../../runtime/checks/tls.ts";

export class CheckCertificates {
  #material: TlsMaterial;

  /** Throws when a file cannot be read. */
  constructor(config: Config) {
    this.#material = read(config);
  }

  /** The current material. If it has no CA, checks use the system's. */
  get material(): TlsMaterial {
    return this.#material;
  }

  /** Rereads the files, and returns a function that applies them. Throws when one cannot be read. */
  prepareReload(config: Config, readTls?: TlsReader): () => void {
    const material = read(config, readTls);
    return () => {
      this.#material = material;
    };
  }
}

function read({ tls, nodeName }: Config, readTls: TlsReader = readTlsMaterial): TlsMaterial {
  if (!tls.enableAgentTlsForChecks) return {};
  const { serverName } = tls;
  return {
    ...readTls(tls.internalRpc),
    ...(serverName === undefined ? { nodeName } : { serverName }),
  };
}
