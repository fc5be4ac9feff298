/** Browser implementation of the data layer's environment. */
import { signal } from "@preact/signals-core";
import { openWebClient } from "../../client/http/web-client.ts";
import type { HubMessage, SubscriptionRequest } from "./messages.ts";
import { webClock } from "./web-clock.ts";
import type { HubConnection, Environment } from "./environment.ts";

/** Trusted Types API, which the DOM typings cover only in part. */
interface TrustedTypesWindow {
  readonly trustedTypes?: {
    createPolicy(
      name: string,
      rules: { createScriptURL(url: string): string },
    ): { createScriptURL(url: string): string };
  };
}

/**
 * Creates the environment for `page`. Call once per tab.
 *
 * `<link rel="worker" href="…">` locates the shared hub. Without it, or without SharedWorker support, the tab runs its
 * own hub.
 */
export function browserEnvironment(page: Window): Environment {
  const { document } = page;

  const seen = (): "seen" | "hidden" => (document.visibilityState === "hidden" ? "hidden" : "seen");
  const presence = signal<"seen" | "hidden" | "gone">(seen());
  document.addEventListener("visibilitychange", () => (presence.value = seen()));
  page.addEventListener("pagehide", () => (presence.value = "gone"));
  page.addEventListener("pageshow", () => (presence.value = seen()));

  const workerUrl = document.querySelector<HTMLLinkElement>('link[rel="worker"]')?.href;
  // The URL comes from our own page. The server's Content-Security-Policy allows this policy by name.
  const policy = (page as TrustedTypesWindow).trustedTypes?.createPolicy("proconsul", {
    createScriptURL: (url) => url,
  });

  return {
    clock: webClock,
    openClient: openWebClient,
    presence,
    watchOnline: (fn) => {
      page.addEventListener("online", fn);
      return { [Symbol.dispose]: () => page.removeEventListener("online", fn) };
    },
    joinHub: (receive) => {
      if (workerUrl === undefined || typeof SharedWorker === "undefined") return joinOwnHub(receive);
      try {
        return joinSharedHub(policy?.createScriptURL(workerUrl) ?? workerUrl, receive);
      } catch {
        // A browser that blocks site data may refuse shared workers too.
        return joinOwnHub(receive);
      }
    },
    failed: reportError,
  };
}

/** Loads the in-tab hub lazily, because most browsers never need it. */
function joinOwnHub(receive: (message: HubMessage) => void): HubConnection {
  const opened = import("./own-hub.ts").then(({ openOwnHub }) => openOwnHub());
  const tab = { send: receive };
  return {
    isShared: false,
    request: (request) => void opened.then((hub) => hub.receive(tab, request)).catch(reportError),
  };
}

/** Timeout for the worker's first reply. A blocked or unloadable worker never replies. */
const workerReplyTimeoutMs = 3_000;

/** Connects to the shared worker, and falls back to an in-tab hub if it does not reply. */
function joinSharedHub(workerUrl: string, receive: (message: HubMessage) => void): HubConnection {
  let last: SubscriptionRequest | undefined;
  let hasReplied = false;
  let own: HubConnection | undefined;
  let timer: Disposable | undefined;

  const fallBack = (): void => {
    if (own !== undefined) return;
    own = joinOwnHub(receive);
    if (last !== undefined) own.request(last);
  };

  const worker = new SharedWorker(workerUrl, { name: "proconsul", type: "module" });
  worker.onerror = fallBack;
  worker.port.onmessage = ({ data }: MessageEvent<HubMessage>) => {
    timer?.[Symbol.dispose]();
    hasReplied = true;
    // The port outlives a logout, and the request holds the token.
    last = undefined;
    if (own === undefined) receive(data);
  };

  return {
    get isShared(): boolean {
      return own === undefined;
    },
    request: (request) => {
      if (own !== undefined) return own.request(request);
      worker.port.postMessage(request);
      if (hasReplied) return;
      if (last === undefined && request.isHere) timer = webClock.after(workerReplyTimeoutMs, fallBack);
      last = request;
    },
  };
}
