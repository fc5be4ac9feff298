/** HMAC and hash helpers for request signing. */

const utf8 = new TextEncoder();

export async function hmac(
  hash: "SHA-1" | "SHA-256",
  key: string | Uint8Array,
  text: string,
): Promise<Uint8Array> {
  const bytes = Uint8Array.from(typeof key === "string" ? utf8.encode(key) : key);
  const made = await crypto.subtle.importKey("raw", bytes, { name: "HMAC", hash }, false, ["sign"]);
  return new Uint8Array(await crypto.subtle.sign("HMAC", made, utf8.encode(text)));
}

export async function sha256Hex(text: string): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", utf8.encode(text))).toHex();
}
