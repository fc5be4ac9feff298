/** Enforces `server_rejoin_age_max`, and records when this server last ran. */
import { overdueError, readReturnMs, recordLastSeen } from "../../runtime/raft-store/rejoin-age.ts";
import { mayRejoin } from "../../server/quorum/rejoin.ts";
import type { ServerQuorum } from "../../server/quorum/server-quorum.ts";
import type { ServerDeps } from "./server-deps.ts";

/** Runs until disposed. Calls `failed` if the server was offline for too long, and its cluster was not. */
export function checkRejoin(
  dataDir: string,
  { config, clock, log, failed }: Pick<ServerDeps, "config" | "clock" | "log" | "failed">,
  quorum: Pick<ServerQuorum, "survey" | "markOverdue">,
): Disposable {
  const maxMs = config.join.serverRejoinAgeMaxMs;
  const refusal = overdueError(dataDir, { nowMs: clock.wallMs(), maxMs });
  if (refusal === undefined) {
    // Peers from the same outage may still return after this server has restarted.
    const returnMs = readReturnMs(dataDir);
    if (returnMs !== undefined) quorum.markOverdue(maxMs - Math.abs(clock.wallMs() - returnMs));
    return recordLastSeen(dataDir, { clock, log }, returnMs);
  }

  log.warn(
    "this server was offline for longer than server_rejoin_age_max: it stays only if the others were too",
  );
  quorum.markOverdue(maxMs);

  const stopping = new AbortController();
  let recording: Disposable | undefined;
  mayRejoin({ survey: () => quorum.survey(), clock }, stopping.signal).then((mayStay) => {
    if (mayStay === false) failed(refusal);
    if (mayStay === true) recording = recordLastSeen(dataDir, { clock, log }, clock.wallMs());
  }, failed);

  return {
    [Symbol.dispose]: () => {
      stopping.abort();
      recording?.[Symbol.dispose]();
    },
  };
}
