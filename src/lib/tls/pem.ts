/**
 * Finds PEM blocks (RFC 7468) in a text, however it was pasted together: blocks may be indented, joined without a
 * line end, or have lost their line ends.
 */
import { isBase64 } from "../bytes/base64.ts";

/** The text between a BEGIN line and its END line. */
export interface PemSection {
  /** Such as "CERTIFICATE". */
  readonly label: string;
  /** Offset of the BEGIN line. */
  readonly at: number;
  /** Has headers, as keys in OpenSSL's traditional encrypted form do. */
  readonly hasHeaders: boolean;
  /** `undefined` if the END line is missing, or the content is not base64. */
  readonly bytes: Uint8Array | undefined;
}

const columns = 64;
const boundary = /-----(BEGIN|END) ([^\r\n-]*)-----/gu;

/** Returns all sections in order; text between them is skipped. O(n). */
export function pemSections(text: string): readonly PemSection[] {
  const boundaries = [...text.matchAll(boundary)];
  return boundaries.flatMap((begin, index) => {
    const [line, kind, label = ""] = begin;
    if (kind !== "BEGIN") return [];
    const end = boundaries[index + 1];
    const isClosed = end?.[1] === "END" && end[2] === label;
    const body = isClosed ? text.slice(begin.index + line.length, end.index) : "";
    const base64 = body.replace(/^[ \t]*[\w-]+:.*/gmu, "");
    const bytes = isClosed ? decodeBase64(base64.replace(/\s/gu, "")) : undefined;
    return [{ label, at: begin.index, hasHeaders: base64 !== body, bytes }];
  });
}

/** Renders a block in canonical form, with a line end. */
export function renderPem(label: string, bytes: Uint8Array): string {
  const base64 = bytes.toBase64();
  const lines = [`-----BEGIN ${label}-----`];
  for (let at = 0; at < base64.length; at += columns) lines.push(base64.slice(at, at + columns));
  return [...lines, `-----END ${label}-----`, ""].join("\n");
}

/** Rewrites the blocks of a text in canonical form. Returns the text unchanged if one is damaged or encrypted. */
export function normalizePem(text: string): string {
  const blocks = pemSections(text).map(({ label, bytes, hasHeaders }) =>
    bytes === undefined || hasHeaders ? undefined : renderPem(label, bytes),
  );
  return blocks.length === 0 || blocks.includes(undefined) ? text : blocks.join("");
}

/** Returns each intact certificate of a bundle in canonical form. */
export function splitCertificates(text: string): readonly string[] {
  return pemSections(text).flatMap(({ label, bytes }) =>
    label.endsWith("CERTIFICATE") && bytes !== undefined ? renderPem(label, bytes) : [],
  );
}

/** Omits other labels, such as OpenSSL's `TRUSTED CERTIFICATE`, whose settings may deny trust. */
export function splitPlainCertificates(text: string): readonly string[] {
  return splitCertificates(text).filter((block) => block.startsWith("-----BEGIN CERTIFICATE-----"));
}

function decodeBase64(base64: string): Uint8Array | undefined {
  return isBase64(base64) ? Uint8Array.fromBase64(base64) : undefined;
}
