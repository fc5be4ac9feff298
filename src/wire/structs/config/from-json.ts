/** Decodes a config entry from a request body, a file or the agent configuration. */
import { DecodeError } from "../../../lib/errors.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import type { JsonObject } from "../../schema/codec.ts";
import { fromLooseJson } from "../../schema/loose-json.ts";
import { fromJsonValue } from "../../schema/struct.ts";
import { codecOfKind, isConfigKind, type ConfigEntry } from "./entry.ts";

/** Returns the entry's kind. Throws `DecodeError` with Consul's message. */
function kindInJson(object: JsonObject): string {
  const kind = object["Kind"] ?? object["kind"];
  if (kind === undefined) throw new DecodeError("Payload does not contain a kind/Kind key at the top level");
  if (typeof kind !== "string") throw new DecodeError("Kind value in payload is not a string");
  return kind;
}

/** Throws `DecodeError` with Consul's message. */
export function entryFromJson(object: JsonObject): ConfigEntry {
  const kind = kindInJson(object);
  if (!isConfigKind(kind)) throw new DecodeError(`invalid config entry kind: ${kind}`);
  const codec = codecOfKind(kind);
  const unknown: string[] = [];
  const value = fromLooseJson(codec, object, { way: "", unknown });
  if (unknown.length > 0) throw new DecodeError(unknownText(unknown));
  return fromJsonValue(codec, value);
}

function unknownText(names: readonly string[]): string {
  const title = names.length === 1 ? "1 error occurred:" : `${names.length} errors occurred:`;
  const lines = names.map((name) => `\t* invalid config key ${quoteGo(name)}\n`);
  return `${title}\n${lines.join("")}\n`;
}
