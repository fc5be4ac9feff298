/** Finds the fields to keep out of a repository: those that a plan hides, except paths, public keys and plain text. */
import type { SyncObject } from "../../../client/config-sync/objects.ts";
import { leavesOf } from "../../../client/snapshot/fields.ts";
import { redacted } from "../../../config/redact.ts";
import type { SettingValue } from "../../../config/settings.ts";
import { holdsSecret } from "../../../domain/secret-names.ts";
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
const headerMatch = /^(.*\.Headers?\[\d+\])\.\w+$/u;
/** The name of a header or cookie with credentials, or a key that is given a value. */
const credentials = /auth|sess|[cx]srf|hmac|signature|jwt|sid(?![a-z])|key(?:["'\]\s]{0,8}=(?!=)|["'])/iu;

/** Tests for a word that may be random, such as a UUID or Base64. */
function hasRandomWord(text: string): boolean {
  return (
    /[a-z]{20}/iu.test(text) || text.split(/[^\w+/-]/u).some((word) => word.length >= 8 && /\d/u.test(word))
  );
}

/** Tests for a Lua script or a condition on cookies that shows no sign of a secret. */
function isHarmlessText(path: string, leaves: ReturnType<typeof leavesOf>): boolean {
  const header = String(leaves.get(`${headerMatch.exec(path)?.[1]}.Name`));
  if (!luaScript.test(path) && header.toLowerCase() !== "cookie") return false;
  const text = String(leaves.get(path));
  return !holdsSecret(text) && !credentials.test(text) && !hasRandomWord(text);
}

/** Returns the path of the first field that looks secret. */
export function findSecret({ kind, body }: SyncObject): string | undefined {
  const shown = leavesOf(redacted("", body as SettingValue));
  const leaves = leavesOf(body);
  for (const [path, value] of leaves) {
    if (value === "" || shown.get(path) === value || pathFields[kind]?.test(path) === true) continue;
    if (isHarmlessText(path, leaves)) continue;
    if (path !== "JSONWebKeySet.Local.JWKS" || !isPublicKeySet(String(value))) return path;
  }
  return undefined;
}
