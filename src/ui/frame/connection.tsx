/** State of the connection to the agent, as a word in the header. */
import type { JSX } from "preact";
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
