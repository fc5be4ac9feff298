/**
 * Escapes a name for a compound key whose parts are joined with NUL; not for display. Every part but the last needs it.
 *
 * A NUL becomes U+0001, which keeps it ahead of printable characters, and a lone surrogate, which decoded strings never
 * contain.
 */
export function keyPart(name: string): string {
  return name.includes("\0") ? name.replaceAll("\0", "\u0001\ud800") : name;
}
