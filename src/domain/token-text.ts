/** Tokens as files, flags and environment variables hold them. */
import { describeCharacter } from "../lib/text/describe-character.ts";
import { indexOfInvisible } from "../lib/text/characters.ts";
import { DecodeError } from "../lib/errors.ts";
import { positionAt, renderPosition } from "../lib/text/text-position.ts";

/**
 * Returns the token without surrounding blanks and line ends; "" if there is none. Throws `DecodeError` that begins
 * with `source` for a second line, or a character that no HTTP header can carry. The message never holds the token.
 */
export function parseToken(text: string, source: string): string {
  const token = text.trim();
  const start = text.length - text.trimStart().length;
  const second = /[\r\n]\s*/u.exec(token);
  if (second !== null) {
    const { line } = positionAt(text, start + second.index + second[0].length);
    throw new DecodeError(`${source} has a second line (line ${line}): it must hold only the token`);
  }
  const unsendable = token.search(/[^\t -~\u00a0-\u00ff]/u);
  const at = unsendable >= 0 ? unsendable : indexOfInvisible(token);
  if (at < 0) return token;
  const char = describeCharacter(String.fromCodePoint(token.codePointAt(at) ?? 0));
  throw new DecodeError(`${source} has the invalid character ${char} at ${renderPosition(text, start + at)}`);
}
