/**
 * Reads the overview from the command once a second. These reads also drive its polls of the sites. Short requests,
 * unlike streams, leave the browser's six connections free for any number of tabs.
 */
import { signal, type ReadonlySignal } from "@preact/signals";
import type { Overview } from "../../client/sites/overview.ts";

/** `replaced`: another run of the command, with another secret, has the port. `paused`: the tab was hidden. */
export type Connection = "connecting" | "live" | "lost" | "replaced" | "paused";

export interface Feed {
  /** The latest overview. It is current only while the connection is `live`. */
  readonly overview: Overview | undefined;
  readonly connection: Connection;
  /** Time since the overview arrived. */
  readonly ageMs: number;
}

const intervalMs = 1_000;
/** An overview counts as current for this long, which exposes a frozen command. */
const ageMaxMs = 5_000;
const requestTimeoutMs = 10_000;
/** A hidden tab stops reading after this time, so that a forgotten one causes no load on the sites. */
const hiddenMaxMs = 60_000;

export function followOverview(page: Document): ReadonlySignal<Feed> {
  const feed = signal<Feed>({ overview: undefined, connection: "connecting", ageMs: 0 });
  let [receivedMs, visibleMs] = [Date.now(), Date.now()];
  let isReading = false;

  const publish = (connection: Connection, overview = feed.value.overview): void => {
    feed.value = { overview, connection, ageMs: Date.now() - receivedMs };
  };

  const read = async (): Promise<void> => {
    const response = await fetch("./overview", { signal: AbortSignal.timeout(requestTimeoutMs) });
    if (!response.ok) return publish(response.status === 404 ? "replaced" : "lost");
    const overview = (await response.json()) as Overview;
    receivedMs = Date.now();
    publish("live", overview);
  };

  const tick = (): void => {
    if (!page.hidden) visibleMs = Date.now();
    if (Date.now() - visibleMs > hiddenMaxMs) return publish("paused");
    const { connection } = feed.value;
    const isOverdue = Math.abs(Date.now() - receivedMs) > ageMaxMs;
    publish(isOverdue && (connection === "live" || connection === "connecting") ? "lost" : connection);

    if (isReading) return;
    isReading = true;
    void read()
      .catch(() => publish("lost"))
      .finally(() => (isReading = false));
  };

  setInterval(tick, intervalMs);
  page.addEventListener("visibilitychange", tick);
  tick();
  return feed;
}
