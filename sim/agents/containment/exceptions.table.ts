/** Failed requests that no implementation can avoid. Stale data, lost health and lost locks have no exception. */
import type { History, Request } from "./history.ts";

interface Exception {
  readonly name: string;
  readonly reason: string;
  covers(failure: Failure, history: History): boolean;
}

type Failure = Request & { readonly endMs: number; readonly error: string };

/** The longest election timeout with multiplier 1. Raft itself trusts a silent server for this long. */
const detectionMs = 2_000;

export const exceptions: readonly Exception[] = [
  {
    name: "write in flight at a new pause or cut",
    reason: "The server may have proposed or forwarded the write, so a second attempt could apply it twice.",
    covers: (failure, { outages }) =>
      hasUnknownOutcome(failure) &&
      outages.some(
        ({ isServer, startMs }) => isServer && failure.startMs <= startMs && startMs <= failure.endMs,
      ),
  },
  {
    name: "write sent before a new pause or cut is detectable",
    reason: "The sender cannot tell a write that was lost on its way from one whose reply was lost.",
    covers: (failure, { outages }) =>
      hasUnknownOutcome(failure) &&
      outages.some(
        ({ isServer, startMs, endMs }) =>
          isServer && startMs <= failure.startMs && failure.startMs <= Math.min(endMs, startMs + detectionMs),
      ),
  },
];

/** A refusal has a known outcome, so the agent could have tried another server. */
function hasUnknownOutcome({ kind, error }: Failure): boolean {
  return kind === "write" && !/^4\d\d |No cluster leader|No known Consul servers/u.test(error);
}
