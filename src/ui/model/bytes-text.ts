/** Displays short binary values, such as event payloads. */
import { renderHex } from "./bytes.ts";

/** Decodes `base64` as UTF-8, or as hex if it is not valid text. */
export function renderBytes(base64: string): string {
  const bytes = Uint8Array.fromBase64(base64);
  const text = new TextDecoder().decode(bytes);
  if (!text.includes("\ufffd")) return text;
  return renderHex(bytes);
}
