/** Holds requests during startup. */
import type { App } from "../app.ts";

/** Scripts poll these routes to learn of the leader. They read neither the state nor a token. */
const statusPrefix = "/v1/status/";

/** Delays all requests except those for the Raft status until `until` resolves. It must not reject. */
export function heldApp(app: App, until: Promise<void> | undefined): App {
  if (until === undefined) return app;
  let isOpen = false;
  const opened = until.then(() => void (isOpen = true));
  return (request) =>
    isOpen || request.path.startsWith(statusPrefix) ? app(request) : opened.then(() => app(request));
}
