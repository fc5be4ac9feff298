/** Finds the fields to keep out of a repository: those that a plan hides, except paths and public keys. */
import type { SyncObject } from "../../../client/config-sync/objects.ts";
import { leavesOf } from "../../../client/snapshot/fields.ts";
import { redacted } from "../../../config/redact.ts";
import type { SettingValue } from "../../../config/settings.ts";
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import { DecodeError, unlessThrown } from "../../../lib/errors.ts";
import { at, listAt, tryParseJson } from "../../../lib/text/json-path.ts";

/** Fields that name a file, by kind. */
const pathFields: Readonly<Record<string, RegExp>> = {
  "file-system-certificate": /^PrivateKey$/u,
  "terminating-gateway": /^Services\[\d+\]\.KeyFile$/u,
};

/** Source: RFC 7518, section 6, in which `d` is a private key and `k` a symmetric one. */
function isPublicKeySet(base64: string): boolean {
  const text = unlessThrown(DecodeError, () => new TextDecoder().decode(fromBase64(base64)));
  const keys = listAt(tryParseJson(text ?? ""), "keys");
  return keys.length > 0 && keys.every((key) => at(key, "d") === undefined && at(key, "k") === undefined);
}

const luaScript = /^EnvoyExtensions\[\d+\]\.Arguments\.script$/iu;

/** Returns the path of the first field that looks secret. Leaves Lua scripts to `findScript`. */
export function findSecret({ kind, body }: SyncObject): string | undefined {
  const shown = leavesOf(redacted("", body as SettingValue));
  for (const [path, value] of leavesOf(body)) {
    if (value === "" || shown.get(path) === value) continue;
    if (luaScript.test(path) || pathFields[kind]?.test(path) === true) continue;
    if (path !== "JSONWebKeySet.Local.JWKS" || !isPublicKeySet(String(value))) return path;
  }
  return undefined;
}

/** Returns the path of the first Lua script. Any literal in it may be a secret. */
export function findScript({ body }: SyncObject): string | undefined {
  return leavesOf(body)
    .keys()
    .find((path) => luaScript.test(path));
}
