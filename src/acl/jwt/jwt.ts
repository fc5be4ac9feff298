/** Parses JSON Web Tokens without verifying them. Source: RFC 7515. */
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";

/** A JWT is malformed or invalid. The message never contains the token. */
export class JwtError extends ProconsulError {
  readonly code = "jwt";
}

export interface UnverifiedJwt {
  /** "" if the header has no `alg`. */
  readonly algorithm: string;
  readonly claims: JsonObject;
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
}

/** Bounds the cost of parsing a bad token. */
const tokenLengthMax = 256 * 1024;

/** Parses a compact JWS. Ignores whitespace, since tokens often come from files. Throws `JwtError`. */
export function parseJwt(token: string): UnverifiedJwt {
  if (token.length > tokenLengthMax) throw new JwtError("error parsing token: it is too long");
  const [header, body, signature, more] = token.replaceAll(/\s/gu, "").split(".");
  if (header === undefined || body === undefined || signature === undefined || more !== undefined) {
    throw new JwtError("error parsing token: it is not a compact JWS with three parts");
  }
  const { alg, crit } = readPart(header);
  // Section 4.1.11: a token with an unsupported critical extension must be rejected.
  if (crit !== undefined) {
    throw new JwtError("error parsing token: it requires unsupported critical extensions");
  }
  return {
    algorithm: typeof alg === "string" ? alg : "",
    claims: readPart(body),
    signed: new TextEncoder().encode(`${header}.${body}`),
    signature: bytesOfPart(signature),
  };
}

function readPart(part: string): JsonObject {
  try {
    const value = parseJsonText(new TextDecoder().decode(bytesOfPart(part)));
    if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as JsonObject;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  // The decoder's message is dropped because it may quote the token.
  throw new JwtError("error parsing token: a part of it is not a JSON object");
}

/** Decodes unpadded base64url (RFC 4648 section 5). Throws `JwtError`. */
function bytesOfPart(part: string): Uint8Array {
  const standard = part.replaceAll("-", "+").replaceAll("_", "/");
  try {
    return fromBase64(standard + "=".repeat((4 - (standard.length % 4)) % 4));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new JwtError("error parsing token: a part of it is not base64url");
  }
}
