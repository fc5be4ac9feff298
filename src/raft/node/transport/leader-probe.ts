/**
 * Dials the leader when a connection from it has closed, and reports a refusal: nothing listens at its port.
 *
 * A reset, a timeout or a failed handshake is no evidence. A dying process may close its listener last, so the dial is
 * repeated until the leader is heard again or the election timeout has replaced it.
 */
import { pause } from "../../../lib/async/pause.ts";
import type { Clock } from "../../../lib/clock.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import type { Connection } from "../../../lib/net.ts";
import type { Server, ServerId } from "../../core/entry.ts";
import type { LeaderWatch } from "./transport.ts";

const firstRetryMs = 10;

export interface LeaderProbeDeps {
  readonly clock: Clock;
  readonly watch: LeaderWatch;
  readonly lacksPreVote?: (id: string) => boolean;
  isConnected(): boolean;
  dial(leader: Server): Promise<Connection>;
}

/** Runs while `id` is the leader. Never rejects. */
export async function probeLeader(deps: LeaderProbeDeps, id: ServerId, signal: AbortSignal): Promise<void> {
  const { clock, watch, lacksPreVote } = deps;
  for (let delayMs = firstRetryMs; !signal.aborted && !deps.isConnected(); delayMs *= 2) {
    const { leader, configuration } = watch.status();
    const server = configuration.servers.find((one) => one.id === id);
    if (leader?.id !== id || server === undefined) return;
    // Consul's closed connection counts as a granted pre-vote, so no quorum would confirm the suspicion.
    if (configuration.servers.some((one) => one.suffrage === "voter" && lacksPreVote?.(one.id) === true)) {
      return;
    }

    try {
      (await deps.dial(server)).destroy();
    } catch (error) {
      if (error instanceof NetworkError && error.errno === "ECONNREFUSED") return watch.refused(id);
    }
    await pause(clock, delayMs, signal);
  }
}
