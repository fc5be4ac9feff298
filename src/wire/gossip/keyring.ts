/**
 * The gossip keyring. A node encrypts with the first key and tries all keys in order to decrypt.
 *
 * To rotate, install the new key everywhere, use it everywhere, then remove the old one. Error messages match Consul's,
 * since `consul keyring` prints them. Source: memberlist's keyring; Serf's keyring file.
 */
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { parseJsonDocument } from "../schema/json-document.ts";

/** Result of a keyring operation. */
export type KeyringChange =
  | { readonly kind: "changed"; readonly keyring: Keyring }
  | { readonly kind: "unchanged" }
  | { readonly kind: "refused"; readonly text: string };

/** Validates the key length. Returns the error, or `undefined`. */
export function keyProblem(key: Uint8Array): string | undefined {
  return [16, 24, 32].includes(key.length) ? undefined : "key size must be 16, 24 or 32 bytes";
}

/** An immutable, non-empty list of distinct keys of 16, 24 or 32 bytes. */
export class Keyring {
  /** Primary first. */
  readonly keys: readonly Uint8Array[];

  private constructor(keys: readonly Uint8Array[]) {
    this.keys = keys;
  }

  /** Makes the first key primary and drops duplicates. Throws `DecodeError` if `keys` is empty or a key is invalid. */
  static of(keys: readonly Uint8Array[]): Keyring {
    if (keys.length === 0) throw new DecodeError("keyring: at least one key is required");
    const unique: Uint8Array[] = [];
    for (const key of keys) {
      const problem = keyProblem(key);
      if (problem !== undefined) throw new DecodeError(problem);
      if (!unique.some((other) => sameKey(other, key))) unique.push(key);
    }
    return new Keyring(unique);
  }

  /** The encryption key. */
  get primary(): Uint8Array {
    return this.keys[0] as Uint8Array;
  }

  has(key: Uint8Array): boolean {
    return this.keys.some((other) => sameKey(other, key));
  }

  /** Appends a key unless it is already installed. */
  install(key: Uint8Array): KeyringChange {
    const problem = keyProblem(key);
    if (problem !== undefined) return { kind: "refused", text: problem };
    if (this.has(key)) return { kind: "unchanged" };
    return { kind: "changed", keyring: new Keyring([...this.keys, key]) };
  }

  /** Makes an installed key the primary one. */
  use(key: Uint8Array): KeyringChange {
    if (!this.has(key)) return { kind: "refused", text: "Requested key is not in the keyring" };
    if (sameKey(key, this.primary)) return { kind: "unchanged" };
    return { kind: "changed", keyring: new Keyring([key, ...this.#without(key)]) };
  }

  /** Removes a key. An unknown key is not an error. */
  remove(key: Uint8Array): KeyringChange {
    if (sameKey(key, this.primary)) {
      return { kind: "refused", text: "Removing the primary key is not allowed" };
    }
    if (!this.has(key)) return { kind: "unchanged" };
    return { kind: "changed", keyring: new Keyring(this.#without(key)) };
  }

  /** Returns all keys in base64, primary first. */
  toBase64(): readonly string[] {
    return this.keys.map((key) => key.toBase64());
  }

  #without(key: Uint8Array): readonly Uint8Array[] {
    return this.keys.filter((other) => !sameKey(other, key));
  }
}

export function renderKeyringFile(keyring: Keyring): string {
  return JSON.stringify(keyring.toBase64(), undefined, 2);
}

/** Throws `DecodeError`. */
export function parseKeyringFile(text: string): Keyring {
  let parsed: unknown;
  try {
    // Editors may put a byte-order mark in front.
    parsed = parseJsonDocument(text.replace(/^\ufeff/, ""));
  } catch (cause) {
    throw new DecodeError(`keyring: the file is not valid JSON: ${messageOf(cause)}`, { cause });
  }
  if (!Array.isArray(parsed)) throw new DecodeError("keyring: the file is not a JSON array");
  const keys = (parsed as readonly unknown[]).map((one) => {
    if (typeof one !== "string") throw new DecodeError("keyring: a key is not a string");
    return fromBase64(one);
  });
  return Keyring.of(keys);
}

function sameKey(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  let difference = 0;
  for (const [index, byte] of one.entries()) difference |= byte ^ (other[index] ?? 0);
  return difference === 0;
}
