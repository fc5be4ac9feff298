import { sha256 } from "@noble/hashes/sha2.js";
import type { ServerContext } from "../context.ts";

/** Secrets and machine keys are random, so they need no salt or slow hash. */
export function hashSecret(secret: string): string {
  return sha256(new TextEncoder().encode(secret)).toHex();
}

/** Returns 64 hex digits, from the same source as the secrets of tokens. */
export function randomHex(server: Pick<ServerContext, "uuid">): string {
  return hashSecret(server.uuid() + server.uuid());
}
