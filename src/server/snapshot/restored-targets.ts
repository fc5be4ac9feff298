/**
 * Keeps a development agent from dialing what a restore brought. A rehearsal would otherwise reach production's peers,
 * mirror sources, gateways and CA with production's credentials. What a user writes afterwards is dialed as usual.
 */
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { readCaConfig } from "../../state/mesh/ca.ts";
import { getPeeringSecrets, listPeerings } from "../../state/peering/peerings.ts";
import type { StateStore } from "../../state/store/store.ts";

/** Returns the error text for a target that is not dialed. */
export function notDialedText(target: string, remedy: string): string {
  return `a development agent does not dial ${target} from a restored snapshot: ${remedy}`;
}

interface RestoredDeps {
  readonly store: StateStore;
  readonly log: Log;
  /** Remembers the last restore across a restart: its index and its stream secrets, one per line. */
  readonly file: { read(): Promise<string | undefined>; write(text: string): Promise<void> } | undefined;
}

export class RestoredTargets {
  readonly #deps: RestoredDeps;
  /** Highest index of the last restored snapshot. */
  #index = 0;
  #streamSecrets: ReadonlySet<string> = new Set();
  #isOpen = false;

  /** Must precede the store's other listeners, so that none sees the new state first. Lives as long as the store. */
  constructor(deps: RestoredDeps) {
    this.#deps = deps;
    deps.store.watches.onReplaced(() => this.#capture());
  }

  /** Call at the end of the start, in which an agent with a data directory loads its own snapshot. */
  async open(): Promise<void> {
    const [index = "0", ...secrets] = (await this.#deps.file?.read())?.split("\n") ?? [];
    this.#index = Number(index);
    this.#streamSecrets = new Set(secrets);
    this.#isOpen = true;
  }

  /** Tests whether a row is unchanged since the restore. */
  hasRow({ ModifyIndex }: { readonly ModifyIndex: number }): boolean {
    return this.#index > 0 && ModifyIndex <= this.#index;
  }

  /** Identifies a peering by its secret, because a failed `establish` changes the row and keeps the secret. */
  hasStreamSecret(secret: string): boolean {
    return this.#streamSecrets.has(secret);
  }

  #capture(): void {
    if (!this.#isOpen) return;
    const { store, file, log } = this.#deps;
    const secrets = listPeerings(store).value.map(({ ID }) => getPeeringSecrets(store, ID));
    this.#streamSecrets = new Set(secrets.flatMap((one) => one?.Stream?.ActiveSecretID ?? []));
    // Consul's snapshots have no index record for the CA's configuration.
    this.#index = Math.max(store.changes.lastIndex, readCaConfig(store)?.ModifyIndex ?? 0);

    file?.write([this.#index, ...this.#streamSecrets].join("\n")).catch((error: unknown) => {
      log.error("failed to record the restore, so a restart will dial its targets", {
        error: messageOf(error),
      });
    });
  }
}
