/** Highlights search terms in a string. */

export interface MarkedPart {
  readonly text: string;
  readonly isHit: boolean;
}

/**
 * Splits `text` into matching and non-matching parts, case-insensitively. Adjacent or overlapping matches are merged.
 */
export function markHits(text: string, words: readonly string[]): readonly MarkedPart[] {
  const lower = text.toLowerCase();
  // Lowercasing changes the length of a few letters, which would shift the offsets.
  if (lower.length !== text.length) return [{ text, isHit: false }];
  const isHit = new Uint8Array(text.length);
  for (const word of words.map((one) => one.toLowerCase()).filter((one) => one !== "")) {
    for (let at = lower.indexOf(word); at !== -1; at = lower.indexOf(word, at + 1)) {
      isHit.fill(1, at, at + word.length);
    }
  }
  const parts: MarkedPart[] = [];
  for (let from = 0; from < text.length;) {
    const change = isHit.indexOf(isHit[from] === 1 ? 0 : 1, from);
    const to = change === -1 ? text.length : change;
    parts.push({ text: text.slice(from, to), isHit: isHit[from] === 1 });
    from = to;
  }
  return parts;
}

/** Splits a search into terms as the agent does. */
export function searchWords(typed: string): readonly string[] {
  return typed.split(/\s+/u).filter((word) => word !== "");
}
