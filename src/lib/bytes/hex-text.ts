/** Absent on Node 20 and in older browsers. */
const nativeEncode = (Uint8Array.prototype as { readonly toHex?: () => string }).toHex;

/** Formats bytes as lower-case hex. */
export function toHex(bytes: Uint8Array, separator = ""): string {
  if (nativeEncode !== undefined && separator === "") return nativeEncode.call(bytes);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(separator);
}

/** Formats bytes as colon-separated hex ("0a:ff"), as used for certificate and key IDs. */
export function hexText(bytes: Uint8Array): string {
  return toHex(bytes, ":");
}
