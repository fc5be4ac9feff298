/**
 * Keeps a development agent from dialing what a restore brought. A rehearsal would otherwise reach production's peers,
 * mirror sources, gateways and CA with production's credentials. What a user writes afterwards is dialed as usual.
 */
import { historyIdKey } from "../../domain/well-known-names.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { readCaConfig } from "../../state/mesh/ca.ts";
import { getPeeringSecrets, listPeerings } from "../../state/peering/peerings.ts";
import type { StateStore } from "../../state/store/store.ts";

/** Returns the error text for a target that is not dialed. */
export function notDialedText(target: string, remedy: string): string {
  return `a development agent does not dial ${target} from a restored snapshot: ${remedy}`;
}

export class RestoredTargets {
  readonly #store: StateStore;
  /** Highest index of the last loaded snapshot. */
  #index = 0;
  #streamSecrets: ReadonlySet<string> = new Set();
  #isOpen = false;
  #isRestored = false;

  /** Must precede the store's other listeners, so that none sees the new state first. Lives as long as the store. */
  constructor(store: StateStore) {
    this.#store = store;
    store.watches.onReplaced(() => this.#capture());
  }

  /** Marks the end of the start, in which an agent with a data directory loads its own snapshot. */
  markOpen(): void {
    this.#isOpen = true;
  }

  /** Tests whether a row is unchanged since the restore. */
  hasRow({ ModifyIndex }: { readonly ModifyIndex: number }): boolean {
    return ModifyIndex <= this.#index && this.#followsRestore();
  }

  /** Identifies a peering by its secret, because a failed `establish` changes the row and keeps the secret. */
  hasStreamSecret(secret: string): boolean {
    return this.#streamSecrets.has(secret) && this.#followsRestore();
  }

  #capture(): void {
    const store = this.#store;
    const secrets = listPeerings(store).value.map(({ ID }) => getPeeringSecrets(store, ID));
    this.#streamSecrets = new Set(secrets.flatMap((one) => one?.Stream?.ActiveSecretID ?? []));
    // Consul's snapshots have no index record for the CA's configuration.
    this.#index = Math.max(store.changes.lastIndex, readCaConfig(store)?.ModifyIndex ?? 0);
    this.#isRestored = this.#isOpen;
  }

  /** The history ID remembers a restore across a restart: `ensureHistoryId` appends a second part. */
  #followsRestore(): boolean {
    return this.#isRestored || getSystemMetadata(this.#store, historyIdKey)?.includes("/") === true;
  }
}
