/** Parses the input of `kv import`, with Consul's error messages. */
import { parseUserJson } from "../../../client/json/user-json.ts";
import type { KvEntry } from "../../../client/kv/import.ts";
import { InvalidValueError, toKeyEntries } from "../../../client/kv/key-file.ts";
import { messageOf } from "../../../lib/errors.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure } from "../../command.ts";
import { parseSource } from "../../data-source.ts";

/**
 * Parses all entries of a JSON text, and puts `prefix` before their keys. Fails if one of them is invalid, so before
 * anything is written. `source` is the argument that the text came from.
 */
export function parseKvEntries(
  text: string,
  { source, prefix }: { readonly source: string; readonly prefix: string },
): readonly KvEntry[] {
  return parseSource(source, "Cannot unmarshal data: ", () => {
    try {
      return toKeyEntries(parseUserJson(text), { placeKey: (key) => joinKey(prefix, key) });
    } catch (error) {
      if (!(error instanceof InvalidValueError)) throw error;
      throw new CommandFailure(
        `Error base 64 decoding value for key ${escapeInline(error.key)}: ${messageOf(error.cause)}`,
      );
    }
  });
}

/**
 * Joins prefix and key with one slash. The prefix is typed, and is cleaned like a path. The key stays as it is:
 * `a//b` and `a/../b` are keys of their own.
 */
function joinKey(prefix: string, key: string): string {
  if (prefix === "") return key;
  const parts: string[] = [];
  for (const part of prefix.split("/")) {
    if (part === "" || part === ".") continue;
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else parts.push(part);
  }
  const rest = key === "" ? [] : [key.replace(/^\//u, "")];
  return (prefix.startsWith("/") ? "/" : "") + [...parts, ...rest].join("/");
}
