/**
 * The local keyring. A change is reported as successful only after it is persisted.
 *
 * Error messages match Consul's, because `consul keyring` prints them.
 */
import { messageOf } from "../../lib/errors.ts";
import type { KeyOperationKind } from "../../ports/keyring-pool.ts";
import { unreachable } from "../../lib/assert.ts";
import { renderKeyringFile, type Keyring, type KeyringChange } from "../../wire/gossip/keyring.ts";
import type { KeyOperationResult } from "../core/serf/effects.ts";
import type { KeyringFile } from "./gossip-files.ts";

export class KeyringHolder {
  #keyring: Keyring | undefined;
  readonly #file: KeyringFile | undefined;
  /** Serializes file writes. */
  #writing: Promise<void> = Promise.resolve();

  /** Without a file, changes are lost on exit. */
  constructor(keyring: Keyring | undefined, file: KeyringFile | undefined) {
    this.#keyring = keyring;
    this.#file = file;
  }

  /** Current keyring; `undefined` if encryption is permanently disabled. */
  get keyring(): Keyring | undefined {
    return this.#keyring;
  }

  /** Applies a key operation. It takes effect immediately, even if the file write then fails. Never rejects. */
  async operate(operation: KeyOperationKind, key: Uint8Array): Promise<KeyOperationResult> {
    const ring = this.#keyring;
    if (operation === "list") {
      if (ring === undefined) return failed("Keyring is empty (encryption not enabled)");
      return { problem: "", keys: ring.toBase64(), primaryKey: ring.primary.toBase64() };
    }
    if (ring === undefined) return failed("No keyring to modify (encryption not enabled)");
    const change = changed(ring, operation, key);
    if (change.kind === "refused") return failed(change.text);
    if (change.kind === "changed") this.#keyring = change.keyring;
    try {
      await this.#write();
    } catch (error) {
      return failed(messageOf(error));
    }
    return { problem: "", keys: [], primaryKey: "" };
  }

  #write(): Promise<void> {
    const file = this.#file;
    if (file === undefined) return Promise.resolve();
    const next = this.#writing.then(async () => {
      const ring = this.#keyring;
      if (ring !== undefined) await file.write(renderKeyringFile(ring));
    });
    // The caller reports a failed write. The next write stores all keys again.
    this.#writing = next.catch(() => undefined);
    return next;
  }
}

function failed(problem: string): KeyOperationResult {
  return { problem, keys: [], primaryKey: "" };
}

function changed(ring: Keyring, operation: "install" | "use" | "remove", key: Uint8Array): KeyringChange {
  switch (operation) {
    case "install":
      return ring.install(key);
    case "use":
      return ring.use(key);
    case "remove":
      return ring.remove(key);
    default:
      return unreachable(operation);
  }
}
