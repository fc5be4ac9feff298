/** Faults of a browser's writes. */
import type { Page, Request } from "playwright-core";

/** Delivers the next request that `matches` to the agent, and drops the response. */
export async function loseNextReply(page: Page, matches: (request: Request) => boolean): Promise<void> {
  let isLost = false;
  await page.route("**/v1/**", async (route) => {
    const request = route.request();
    if (isLost || request.method() === "GET" || !matches(request)) return route.fallback();

    isLost = true;
    const headers = { "X-Consul-Token": request.headers()["x-consul-token"] ?? "" };
    await (
      await fetch(request.url(), { method: request.method(), headers, body: request.postData() })
    ).text();
    return route.abort("connectionreset");
  });
}

export const hasVerb =
  (verb: string) =>
  (request: Request): boolean =>
    request.postData()?.includes(`"Verb":"${verb}"`) === true;

/** Keeps toasts with an undo beyond their ten seconds, which a busy host may need. */
export async function prolongUndo(page: Page): Promise<void> {
  await page.evaluate(
    "{ const start = setTimeout; window.setTimeout = (run, ms) => start(run, ms === 10000 ? 600000 : ms); } undefined",
  );
}
