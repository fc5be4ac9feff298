/** Validates a secondary datacenter's intermediate CSR and certificate. */
import { parseSpiffeId, renderSpiffeId } from "../../domain/spiffe.ts";
import { readCertificate } from "../../wire/x509/issue.ts";
import { certificateBytes } from "../../wire/x509/pem-certificate.ts";
import type { KeyTools } from "../../wire/x509/keys.ts";
import { readSigned } from "../../wire/x509/read-certificate.ts";
import type { ParsedCsr } from "../../wire/x509/requests.ts";
import { CaError } from "./ca-store.ts";

/** Throws `CaError`. A CSR without a URI is accepted, because AWS cannot add one. */
export function checkIntermediateRequest({ uris }: ParsedCsr, ownUri: string): void {
  const [uri] = uris;
  if (uri === undefined) return;
  if (uris.length > 1) throw new CaError(`incoming CSR has unexpected number of URIs: ${uris.length}`);
  const requestedId = renderSpiffeId(parseSpiffeId(uri));
  if (requestedId.toLowerCase() === ownUri) return;
  throw new CaError(
    `incoming CSR domain ${JSON.stringify(requestedId)} is not valid for our domain ${JSON.stringify(ownUri)}`,
  );
}

/** Throws `CaError` unless the intermediate is a CA for this key and trust domain, signed by the root. */
export function checkIntermediate(
  given: {
    readonly intermediate: string;
    readonly root: string;
    readonly publicKey: Uint8Array;
    readonly uri: string;
  },
  tools: KeyTools,
): void {
  const facts = readCertificate(given.intermediate);
  const refuse = (reason: string): never => {
    throw new CaError(reason);
  };

  if (!facts.maySign) refuse("intermediate is not a CA certificate");
  if (facts.uris.length !== 1) {
    refuse(`incoming intermediate cert has unexpected number of URIs: ${facts.uris.length}`);
  }
  const [uri = ""] = facts.uris;
  if (uri !== given.uri) {
    refuse(
      `incoming cert URI ${JSON.stringify(uri)} does not match current URI: ${JSON.stringify(given.uri)}`,
    );
  }

  const signed = readSigned(certificateBytes(given.intermediate));
  if (signed === undefined || !tools.hasSigned(readCertificate(given.root).publicKey, signed)) {
    refuse("could not verify intermediate cert against root: x509: certificate signed by unknown authority");
  }
  if (Buffer.compare(facts.publicKey, given.publicKey) !== 0) {
    refuse("intermediate cert is for a different private key");
  }
}
