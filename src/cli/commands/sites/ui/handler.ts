/**
 * Handles the requests of `sites ui`. Any web page and any local user can reach a loopback port, so:
 *
 * - every path begins with a secret, which no referrer carries to a site's UI;
 * - `Host` must name loopback, which defeats DNS rebinding;
 * - another origin may only navigate to the page. It cannot read, embed or frame anything.
 */
import type { Overview } from "../../../../client/sites/overview.ts";
import { isSameSecret } from "../../../../lib/bytes/same-secret.ts";
import type { Page, PageRequest } from "../../../host.ts";

export interface ServedPage {
  readonly secret: string;
  readonly files: ReadonlyMap<string, string>;
  readonly overview: () => Overview;
}

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "connect-src 'self'",
  "img-src data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join("; ");

const securityHeaders = {
  "Content-Security-Policy": policy,
  "Cross-Origin-Opener-Policy": "same-origin",
  "Cross-Origin-Resource-Policy": "same-origin",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
  "X-Frame-Options": "DENY",
};

/** Accepts any port, since an SSH tunnel may use another one. */
const loopbackHost = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/iu;

export function handleRequest({ secret, files, overview }: ServedPage, request: PageRequest): Page {
  const { method, target, headers } = request;
  if (!loopbackHost.test(headers["host"] ?? "")) {
    return refusal(403, "Open this page at 127.0.0.1 or localhost.");
  }
  const [, given = "", name] = /^\/([^/?]*)(?:\/([^?]*))?/u.exec(target) ?? [];
  if (isForeign(request, (name ?? "") === "")) return refusal(403, "Other web pages cannot use this page.");
  if (!isSameSecret(given, secret)) {
    return refusal(404, 'Open the URL that "sites ui" printed. It changes with each start.');
  }
  if (method !== "GET") return refusal(405, "This page is read-only.", { Allow: "GET" });
  // The page's URLs are relative.
  if (name === undefined) return refusal(307, "The URL ends with a slash.", { Location: `/${secret}/` });
  if (name === "overview") return content("application/json", JSON.stringify(overview()));
  const file = files.get(name === "" ? "index.html" : name);
  if (file === undefined) return refusal(404, "Not found.");
  return content(name.endsWith(".js") ? "text/javascript" : "text/html", file);
}

/** Reports whether another origin sent the request. A link to the page, as in a web terminal, is allowed. */
function isForeign({ headers }: PageRequest, isDocument: boolean): boolean {
  const { host, origin, "sec-fetch-site": from = "none", "sec-fetch-dest": destination } = headers;
  if (origin !== undefined && origin !== `http://${host}`) return true;
  return from !== "none" && from !== "same-origin" && !(isDocument && destination === "document");
}

function content(type: string, body: string): Page {
  return { status: 200, body, headers: { ...securityHeaders, "Content-Type": `${type}; charset=utf-8` } };
}

function refusal(status: number, sentence: string, headers: Page["headers"] = {}): Page {
  const text = content("text/plain", `${sentence}\n`);
  return { ...text, status, headers: { ...text.headers, ...headers } };
}
