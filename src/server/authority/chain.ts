/** The certificate chain from a leaf to the trusted root, with expiration times. */
import { hexText } from "../../lib/bytes/hex-text.ts";
import type { CaRoot } from "../../wire/structs/connect-ca.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";
import { withLineEnd } from "./roots.ts";

export interface Chain {
  /** Certificates to send with each leaf, in PEM. */
  readonly pem: string;
  /** Unix milliseconds at which the next certificate expires and the chain must be rebuilt. */
  readonly changesMs: number;
  readonly rootBeginsMs: number;
  readonly signerBeginsMs: number;
  readonly rootEndsMs: number;
  /** Expiration of the signing certificate: the root or the last intermediate. */
  readonly signerEndsMs: number;
}

/** Builds the chain without expired certificates, such as an old cross-signature. Throws `DecodeError`. */
export function chainOf({ RootCert, IntermediateCerts, SigningKeyID }: CaRoot, nowMs: number): Chain {
  const root = readLeaf(RootCert);
  const all = (IntermediateCerts ?? []).map((pem) => ({ ...readLeaf(pem), pem: withLineEnd(pem) }));
  const living = all.filter(({ notAfterMs }) => notAfterMs > nowMs);
  const signsItself = hexText(root.subjectKeyId) === SigningKeyID;
  const signer = (signsItself ? undefined : all.at(-1)) ?? root;
  return {
    pem: living.map(({ pem }) => pem).join(""),
    changesMs: Math.min(Number.POSITIVE_INFINITY, ...living.map(({ notAfterMs }) => notAfterMs)),
    rootBeginsMs: root.notBeforeMs,
    signerBeginsMs: signer.notBeforeMs,
    rootEndsMs: root.notAfterMs,
    signerEndsMs: signer.notAfterMs,
  };
}

export function isSignerValid({ signerBeginsMs, signerEndsMs }: Chain, nowMs: number): boolean {
  return nowMs >= signerBeginsMs && nowMs <= signerEndsMs;
}

const skewMaxMs = 600_000;

/** Reports whether a signing certificate is past half its lifetime, or was dated by a clock that was ahead. */
export function isSignerDue(pem: string, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = readLeaf(pem);
  return nowMs >= (notBeforeMs + notAfterMs) / 2 || nowMs < notBeforeMs - skewMaxMs;
}
