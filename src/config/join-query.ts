/**
 * Parses cloud auto-join strings: `provider=aws tag_key=consul tag_value=server`.
 *
 * Keys and values are bare words or double-quoted strings with Go escapes. Single quotes are stripped too, because
 * Consul's documentation uses them. Source: Consul's cloud auto-join page. Error messages were recorded from Consul.
 */
import { isJoinKey } from "../domain/auto-join.ts";
import { DecodeError } from "../lib/errors.ts";
import { unquoteDouble } from "../wire/filter/unquote.ts";
import { isSecret } from "../lib/text/secret-text.ts";

/** Key/value pairs of a cloud auto-join string. */
export type JoinQuery = ReadonlyMap<string, string>;

/** Reports whether an entry of `retry_join` or a similar key is a cloud auto-join string. */
export function isCloudQuery(text: string): boolean {
  return text.includes("provider=");
}

type Token =
  | { readonly kind: "equal" }
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "bad"; readonly problem: string };

const token =
  /\s*(?:(?<equal>=)|"(?<double>(?:[^"\\]|\\.)*)(?<end>"|\\?$)|'(?<single>[^']*)'(?=\s|$)|(?<word>[^\s=]+))/gsuy;

/** Throws `DecodeError`. The message never contains a value. */
export function parseJoinQuery(text: string): JoinQuery {
  const found = new Map<string, string>();
  const tokens = tokensOf(text.trim());
  let last = "";
  for (let at = 0; at < tokens.length; at += 3) {
    const [name, equal, value] = tokens.slice(at, at + 3);
    const key = keyOf(name, last);
    const shown = secretBefore(key, last) ?? key;
    if (found.has(key)) throw new DecodeError(`${shown}: duplicate key`);
    if (equal?.kind !== "equal") throw new DecodeError(missingEqual(key, last));
    if (value === undefined || value.kind === "equal") throw new DecodeError(`${shown}: missing value`);
    if (value.kind === "bad") throw new DecodeError(`${shown}: ${value.problem}`);
    found.set(key, value.text);
    last = shown;
  }
  return found;
}

/** Returns the previous key if `key` may be the rest of its unquoted secret, and so must not be printed. */
export function secretBefore(key: string, last: string): string | undefined {
  return isSecret(last) && !isJoinKey(key) ? last : undefined;
}

function tokensOf(text: string): readonly Token[] {
  const found: Token[] = [];
  for (const { groups = {} } of text.matchAll(token)) {
    const { equal, double, end, single, word } = groups;
    if (equal !== undefined) found.push({ kind: "equal" });
    else if (double !== undefined) found.push(quoted(double, end ?? ""));
    else found.push({ kind: "text", text: single ?? word ?? "" });
  }
  return found;
}

function quoted(body: string, end: string): Token {
  if (end === "") return { kind: "bad", problem: "unbalanced quotes" };
  if (end === "\\") return { kind: "bad", problem: "unterminated escape sequence" };
  const text = unquoteDouble(body);
  return text === undefined ? { kind: "bad", problem: "invalid syntax" } : { kind: "text", text };
}

function keyOf(name: Token | undefined, last: string): string {
  if (name?.kind === "text") return name.text;
  if (name?.kind === "bad") throw new DecodeError(`${last}: error with key=value pair ${name.problem}`);
  throw new DecodeError(
    `${last}: - equals in key's value, enclosing double-quote needed ${last}="value-with-=-symbol"`,
  );
}

/** A word after a secret may be part of it, so do not print it. */
function missingEqual(key: string, last: string): string {
  if (!isSecret(last)) return `${key}: missing '='`;
  return `${last}: a value with spaces needs double quotes`;
}
