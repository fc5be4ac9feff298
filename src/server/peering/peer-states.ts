/** Caches the states of the peerings for failover. Only the leader knows them, but any server runs stale queries. */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { Peering } from "../../wire/peering/structs.ts";

const maxAgeMs = 1_000;
/** A stale query must work without a leader, so it then goes on with the last known states. */
const waitMsMax = 250;

/** `peeringState` by peer name in lower case. */
export type PeerStates = ReadonlyMap<string, number>;

/** `list` reads from the leader, and rejects with a `ProconsulError`. At most one such read is in flight. */
export function cachePeerStates(
  clock: Clock,
  list: () => Promise<readonly Pick<Peering, "Name" | "State">[]>,
): () => Promise<PeerStates> {
  let states: PeerStates = new Map();
  let expiresMs = -Infinity;
  let ready = Promise.resolve();

  const refresh = async (done: () => void): Promise<void> => {
    expiresMs = Infinity;
    using _ = clock.after(waitMsMax, done);
    try {
      states = new Map((await list()).map(({ Name, State }) => [Name.toLowerCase(), State]));
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
    } finally {
      expiresMs = clock.monotonicMs() + maxAgeMs;
      done();
    }
  };

  return async () => {
    if (clock.monotonicMs() >= expiresMs) ready = new Promise((done) => void refresh(done));
    await ready;
    return states;
  };
}
