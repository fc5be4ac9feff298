/** AES-GCM and secure random bytes from `node:crypto`. */
import { createCipheriv, createDecipheriv, randomBytes, type CipherGCMTypes } from "node:crypto";
import type { Rng } from "../lib/rng.ts";
import type { Aead } from "../wire/gossip/encryption.ts";

const tagBytes = 16;

/** Selects AES-128, AES-192 or AES-256 by key length. */
export const systemAead: Aead = {
  seal: ({ key, nonce, data, aad }) => {
    const cipher = createCipheriv(cipherOf(key), key, nonce, { authTagLength: tagBytes });
    cipher.setAAD(aad);
    const head = cipher.update(data);
    const rest = cipher.final();
    return new Uint8Array(Buffer.concat([head, rest, cipher.getAuthTag()]));
  },
  open: ({ key, nonce, data, aad }) => {
    if (data.length < tagBytes) return undefined;
    const decipher = createDecipheriv(cipherOf(key), key, nonce, { authTagLength: tagBytes });
    decipher.setAAD(aad);
    decipher.setAuthTag(data.subarray(data.length - tagBytes));
    const head = decipher.update(data.subarray(0, data.length - tagBytes));
    try {
      const rest = decipher.final();
      return rest.length === 0 ? new Uint8Array(head) : new Uint8Array(Buffer.concat([head, rest]));
    } catch {
      return undefined; // `final` fails only on an authentication tag mismatch.
    }
  },
};

/** Cryptographically secure nonces. Nonce reuse breaks GCM. */
export const systemNonces: Pick<Rng, "bytes"> = { bytes: (count) => new Uint8Array(randomBytes(count)) };

function cipherOf(key: Uint8Array): CipherGCMTypes {
  switch (key.length) {
    case 16:
      return "aes-128-gcm";
    case 24:
      return "aes-192-gcm";
    default:
      return "aes-256-gcm";
  }
}
