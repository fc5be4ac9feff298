/**
 * The lock acquisitions in flight, for which those of other sessions wait.
 *
 * The leader checks lock delays against the applied state. Without the wait, a holder could acquire the key and be
 * invalidated between that check and the commit.
 */
import { assert } from "../../../lib/assert.ts";
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";

export interface Acquisition {
  /** Includes the namespace. */
  readonly key: string;
  readonly session: string;
  readonly mayStartDelay: boolean;
}

interface InFlight {
  /** The session that may add acquisitions. Cleared once another one waits, which would otherwise starve. */
  session: string | undefined;
  count: number;
  readonly end: { readonly promise: Promise<void>; resolve(): void };
}

export class Acquisitions {
  readonly #inFlight = new Map<string, InFlight>();

  /** Returns the ends of the acquisitions that `wanted` must wait for. They never reject. */
  contend(wanted: readonly Acquisition[]): Promise<void>[] {
    return wanted.flatMap(({ key, session }) => {
      const earlier = this.#inFlight.get(key);
      if (earlier === undefined || earlier.session === session) return [];
      earlier.session = undefined;
      return earlier.end.promise;
    });
  }

  track(sent: readonly Acquisition[], outcome: Promise<unknown>): void {
    for (const { key, session, mayStartDelay } of sent) {
      if (!mayStartDelay) continue;
      const group = getOrCreate(this.#inFlight, key, () => ({
        session,
        count: 0,
        end: Promise.withResolvers<void>(),
      }));
      // A transaction may acquire one key for two sessions.
      if (group.session !== session) group.session = undefined;
      group.count += 1;
      const release = (): void => {
        assert(this.#inFlight.get(key) === group, "a key is in flight until its last acquisition ends");
        group.count -= 1;
        if (group.count > 0) return;
        this.#inFlight.delete(key);
        group.end.resolve();
      };
      outcome.then(release, release);
    }
  }
}
