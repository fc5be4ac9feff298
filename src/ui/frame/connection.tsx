/** State of the connection to the agent: a word in the header, and a banner while it is lost. */
import type { JSX } from "preact";
import { Age } from "../parts/age.tsx";
import { Icon } from "../parts/icon.tsx";
import { useIsDisconnected, useText, useUi } from "../parts/ui.ts";
import { text } from "./text.ts";
import { isTokenRejection } from "../data/token.ts";

export function ConnectionState(): JSX.Element {
  const words = useText(text);
  const { isLive, isStale, problem } = useUi().live.connection.value;
  const lost = isTokenRejection(problem) ? words.rejected : words.disconnected;
  if (useIsDisconnected()) return <span class="connection is-lost">{lost}</span>;
  if (isStale) return <span class="connection is-lost">{words.stale}</span>;
  if (isLive) return <span class="connection is-live">{words.live}</span>;
  return <span class="connection">{words.connecting}</span>;
}

/** While the banner is shown, the stylesheet grays the headline and the statuses. */
export function DisconnectedBanner(): JSX.Element | null {
  const words = useText(text);
  const { asOfMs, problem } = useUi().live.connection.value;
  if (!useIsDisconnected()) return null;
  // The agent answers 500 if it cannot reach the servers. A reverse proxy in front of a dead agent answers 502.
  const hasResponse = problem?.kind === "refused" && problem.status === 500;
  const reason = isTokenRejection(problem) ? words.rejectedWhy : hasResponse ? words.noData : words.outdated;
  return (
    <p class="disconnected">
      <Icon name="alert" /> <strong role="alert">{reason}</strong>{" "}
      {/* Outside the alert, which a screen reader would repeat every second. */}
      {asOfMs === undefined ? null : (
        <span>
          {words.lastContact} <Age at={asOfMs} />
        </span>
      )}
    </p>
  );
}
