/** Common names, provider state IDs and serial numbers of the CA. */
import { hexText } from "../../lib/bytes/hex-text.ts";
import type { KeyTools } from "../../wire/x509/keys.ts";

const compactLength = 8;

/**
 * Builds a CA's common name, within the limit of 64 characters. `uniqueId` must differ per certificate, because some
 * providers treat equal names as the same certificate.
 */
export function caCommonName(o: {
  readonly provider: string;
  readonly uniqueId: string;
  readonly clusterId: string;
  readonly isPrimary: boolean;
}): string {
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[^a-z0-9]/gu, "");
  const role = o.isPrimary ? "pri" : "sec";
  const id = plain(o.uniqueId).slice(0, compactLength);
  return `${role}-${id}.${plain(o.provider).slice(0, 32)}.ca.${o.clusterId.slice(0, compactLength)}.consul`;
}

/** Derives the built-in provider's state ID from its key and root settings. */
export function providerStateId(
  tools: Pick<KeyTools, "sha256">,
  o: {
    readonly privateKey: string;
    readonly rootCert: string;
    readonly keyType: string;
    readonly keyBits: number;
    readonly isPrimary: boolean;
  },
): string {
  const text = [o.privateKey, o.rootCert, o.keyType, o.keyBits, o.isPrimary].join(",");
  return hexText(tools.sha256(new TextEncoder().encode(text)));
}

/** Returns the IDs that older Consul releases used for the same key and root. */
export function formerStateIds(
  tools: Pick<KeyTools, "sha256">,
  o: { readonly privateKey: string; readonly rootCert: string; readonly isPrimary: boolean },
): readonly string[] {
  const text = `${o.privateKey},${o.rootCert}`;
  return [hexText(tools.sha256(new TextEncoder().encode(`${text},${o.isPrimary}`))), text];
}

/** Encodes a serial number as big-endian bytes. */
export function serialBytes(serial: number): Uint8Array {
  const hex = serial.toString(16);
  return Uint8Array.fromHex(hex.padStart(hex.length + (hex.length % 2), "0"));
}
