import { sha1 } from "@noble/hashes/legacy.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";

/**
 * Returns the telemetry collector socket path, used in both the bootstrap and xDS. The name is hashed because Unix
 * socket paths are limited to about 100 characters.
 */
export function collectorSocket(folder: string, proxyId: string, namespace: string): string {
  const digest = Buffer.from(sha1(utf8ToBytes(`${namespace || "default"}_${proxyId}`))).toString("base64url");
  return `${folder.replace(/\/+$/u, "")}/${digest}.sock`;
}
