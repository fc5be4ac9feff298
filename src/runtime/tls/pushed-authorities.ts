/**
 * The CAs that servers push to a client with `auto_encrypt` or `auto_config`.
 *
 * A pushed copy must not keep a CA trusted that the operator has removed from the client's files. The files therefore
 * decide on every CA that they have held, and only the others are taken from the servers.
 */
import { splitCertificates } from "../../lib/tls/pem.ts";

export class PushedAuthorities {
  readonly #configured = new Set<string>();

  /** Records the CAs of the files, in PEM. */
  recordConfigured(bundles: readonly string[]): void {
    for (const certificate of bundles.flatMap(splitCertificates)) this.#configured.add(certificate);
  }

  /** Returns the pushed CAs that the files have never held. */
  withoutConfigured(bundles: readonly string[]): readonly string[] {
    return bundles.flatMap(splitCertificates).filter((certificate) => !this.#configured.has(certificate));
  }
}
