/**
 * Holds a plain acquisition back while another acquisition of the key is in flight.
 *
 * The leader checks lock delays against the applied state. Without the wait, a holder could acquire the key and be
 * invalidated between that check and the commit.
 */
import { sessionGet } from "../../state/sessions/session.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

interface Acquisition {
  readonly scope: Scope;
  readonly entry: DirEntry;
}

export class AcquisitionGate {
  /** Acquisitions by sessions with a lock delay. The promises never reject. */
  readonly #inFlight = new Map<string, Promise<void>>();

  /** Calls `write`, which checks and proposes the acquisitions, once none of their keys has one in flight. */
  async apply<T>(locks: readonly Acquisition[], write: () => Promise<T>): Promise<T> {
    const findEarlier = (): Promise<void>[] =>
      locks.flatMap((lock) => this.#inFlight.get(nameOf(lock)) ?? []);
    for (let earlier = findEarlier(); earlier.length > 0; earlier = findEarlier()) await Promise.all(earlier);
    const names = locks.filter(mayStartDelay).map(nameOf);
    const outcome = write();
    const release = (): void => names.forEach((name) => this.#inFlight.delete(name));
    const settled = outcome.then(release, release);
    for (const name of names) this.#inFlight.set(name, settled);
    return outcome;
  }
}

function nameOf({ scope, entry }: Acquisition): string {
  return qualifiedId(scope.namespace, entry.Key);
}

function mayStartDelay({ scope, entry: { Session } }: Acquisition): boolean {
  return (sessionGet(scope, Session)?.LockDelay ?? 0) > 0;
}
