/** Encodes edited text back to bytes. */
import { diffLines } from "./line-diff.ts";
import { byteOrderMark, type Encoding, type TextForm } from "./value.ts";

const encoder = new TextEncoder();

/** Encodes `text`, an edited version of `form`. Untouched lines keep their line endings. */
export function bytesOfText(text: string, form: TextForm): Uint8Array {
  const body =
    typeof form.breaks === "string"
      ? text.replaceAll("\n", form.breaks)
      : withBreaks(text, form.text, form.breaks);
  return encode((form.hasMark ? byteOrderMark : "") + body, form.encoding);
}

function withBreaks(text: string, before: string, breaks: readonly string[]): string {
  const lines = text.split("\n");
  const commonest = mostFrequent(breaks);
  const ends: string[] = [];
  let at = 0;
  // A changed line keeps the ending of the line that it replaces.
  let replaced: readonly string[] = [];
  for (const { added, removed, value } of diffLines(before.split("\n"), lines)) {
    const count = value.length;
    const old = breaks.slice(at, at + count);
    if (!added) at += count;
    if (!removed) {
      for (let line = 0; line < count; line += 1) ends.push((added ? replaced : old)[line] ?? commonest);
    }
    replaced = removed ? old : [];
  }
  return lines
    .map((line, index) => (index === lines.length - 1 ? line : line + (ends[index] ?? commonest)))
    .join("");
}

function mostFrequent(breaks: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const one of breaks) counts.set(one, (counts.get(one) ?? 0) + 1);
  return [...counts].reduce((best, one) => (one[1] > best[1] ? one : best), ["\n", 0])[0];
}

function encode(text: string, encoding: Encoding): Uint8Array {
  if (encoding === "utf-8") return encoder.encode(text);
  const bytes = new DataView(new ArrayBuffer(text.length * 2));
  for (let at = 0; at < text.length; at += 1) {
    bytes.setUint16(at * 2, text.charCodeAt(at), encoding === "utf-16le");
  }
  return new Uint8Array(bytes.buffer);
}
