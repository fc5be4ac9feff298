/** Formats bytes as lower-case hex. */
export function toHex(bytes: Uint8Array, separator = ""): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(separator);
}

/** Formats bytes as colon-separated hex ("0a:ff"), as used for certificate and key IDs. */
export function hexText(bytes: Uint8Array): string {
  return toHex(bytes, ":");
}
