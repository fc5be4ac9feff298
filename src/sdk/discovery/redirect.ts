/**
 * Follows the first redirect of a write, as the Fetch standard's "HTTP-redirect fetch" does. If `fetch` followed it,
 * a refused connection to the target would look as if the write had never been sent.
 */
const redirectStatuses: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
const bodyHeaders = ["encoding", "language", "length", "location", "type"].map((name) => `content-${name}`);
const originHeaders = ["authorization", "cookie", "host", "proxy-authorization"];

/** Browsers hide a redirect's target, as they hide cookies. `integrity` would be checked against the redirect. */
export function canFollowRedirect({ integrity = "" }: RequestInit): boolean {
  return (
    integrity === "" && new Response(null, { headers: { "set-cookie": "a=" } }).headers.has("set-cookie")
  );
}

/** Returns `response` itself if it is no redirect. */
export async function followRedirect(response: Response, url: string, init: RequestInit): Promise<Response> {
  const { status } = response;
  const location = redirectStatuses.has(status) ? response.headers.get("location") : null;
  if (location === null) return response;
  discard(response);
  const target = new URL(location, url);
  if (!/^https?:$/u.test(target.protocol)) throw new TypeError("fetch: a redirect must lead to an HTTP URL");
  const becomesGet = status === 303 || (status < 303 && init.method?.toUpperCase() === "POST");
  if (!becomesGet && hasStreamedBody(init)) {
    throw new TypeError("fetch: a streamed body cannot follow a redirect");
  }
  const headers = new Headers(init.headers);
  if (becomesGet) for (const name of bodyHeaders) headers.delete(name);
  if (target.origin !== new URL(url).origin) for (const name of originHeaders) headers.delete(name);
  const final = await fetch(target.href, {
    ...init,
    headers,
    ...(becomesGet ? { method: "GET", body: null } : {}),
  });
  return Object.defineProperty(final, "redirected", { value: true });
}

/** Reports whether the request's body can be sent only once. Bun also takes a generator function. */
export function hasStreamedBody({ body }: { readonly body?: unknown }): boolean {
  if (typeof body !== "object" || body === null) return typeof body === "function";
  return "getReader" in body || Symbol.asyncIterator in body;
}

/** Frees the connection of an unread response. Cancelling a broken stream rejects harmlessly. */
export function discard(response: Response): void {
  // The body of node-fetch is a Node stream.
  const body: { cancel?(): Promise<void>; resume?(): void } | null = response.body;
  body?.cancel?.().catch(() => undefined);
  body?.resume?.();
}
