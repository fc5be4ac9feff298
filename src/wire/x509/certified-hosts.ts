/** Extracts the host names that a TLS server certificate is valid for. */
import { DerReader, contextTag, tag } from "./der.ts";
import { extensionIds } from "./extensions.ts";
import { readExtensions, readNames } from "./read-leaf.ts";
import { certificateBytes } from "./pem-certificate.ts";

/** 2.5.4.3, as hex of its DER. */
const commonNameId = "550403";

/**
 * Returns the lower-case DNS SANs of the first PEM certificate. Falls back to the common name if there are none, as TLS
 * clients do. Throws `DecodeError`.
 */
export function certifiedHosts(pem: string): readonly string[] {
  const body = new DerReader(certificateBytes(pem)).inside().inside();
  body.maybe(contextTag(0));
  body.next(tag.integer);
  // Skip signature algorithm, issuer and validity.
  for (let part = 0; part < 3; part += 1) body.next(tag.sequence);
  const subject = body.inside();
  let hosts: readonly string[] = [];
  while (!body.atEnd) {
    const { type, content } = body.next();
    if (type !== contextTag(3)) continue;
    const names = readExtensions(new DerReader(content)).get(extensionIds.subjectAltName);
    if (names !== undefined) hosts = readNames(names).dnsNames;
  }
  return (hosts.length > 0 ? hosts : commonNames(subject)).map((host) => host.toLowerCase());
}

/** Returns the common names of a subject in DER that a TLS client could take for hosts. Throws `DecodeError`. */
export function subjectHosts(subject: Uint8Array): readonly string[] {
  return commonNames(new DerReader(subject).inside());
}

function commonNames(subject: DerReader): readonly string[] {
  const names: string[] = [];
  while (!subject.atEnd) {
    const part = subject.inside(tag.set).inside();
    const id = part.next(tag.oid).content.toHex();
    const text = new TextDecoder().decode(part.next().content);
    // Skip display names, such as those with spaces.
    if (id === commonNameId && /^[\w*.-]+$/u.test(text)) names.push(text);
  }
  return names;
}
