/**
 * The election that a sole voter defers until its listeners are open.
 *
 * Until it is over the server has not replayed its log, so it knows neither tokens nor policies. Requests wait for it,
 * whatever `rpc_hold_timeout` is.
 */
import { pause } from "../../lib/async/pause.ts";
import type { Server } from "../../server/server.ts";
import type { FirstElection } from "../agent-core.ts";
import type { Engine, ServerDeps } from "./server-deps.ts";

/** Limits the wait, so that a server with a full disk or a long log can still be inspected. */
const waitMsMax = 2_000;

interface Elected {
  readonly consensus: Pick<Engine, "status" | "campaignIfAlone">;
  readonly server: Pick<Server, "holdUntilReady">;
}

/** Returns `undefined` unless this server is a sole voter that waits to campaign. */
export function deferredElection(
  { defersElection, nodeId, clock }: Pick<ServerDeps, "defersElection" | "nodeId" | "clock">,
  { consensus, server }: Elected,
): FirstElection | undefined {
  if (defersElection !== true || consensus.campaignIfAlone === undefined) return undefined;
  const voters = consensus.status().servers.filter(({ voter }) => voter);
  if (voters.length !== 1 || voters[0]?.id !== nodeId) return undefined;
  let giveUp = (): void => undefined;
  const timing = new AbortController();
  const over = server.holdUntilReady(new Promise((resolve) => (giveUp = resolve))).then(() => timing.abort());
  return {
    over,
    start: () => {
      consensus.campaignIfAlone?.();
      void pause(clock, waitMsMax, timing.signal).then(giveUp);
    },
  };
}
