/**
 * `/v1/internal/ui/metrics-proxy/…`: proxies web UI requests to the configured metrics server.
 *
 * Only allowlisted paths under the base URL are forwarded. ACL tokens are not forwarded, and the configured headers are
 * never exposed to clients. Source: Consul's agent/ui_endpoint.go.
 */
import { displayText } from "../../lib/bytes/byte-string.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { uiMetricsApi } from "../../wire/api/catalog.ts";
import { givenTokenOf } from "../read-params.ts";
import { canonicalName, plainResponse } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  QueryParams,
  type HttpBody,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";

export interface MetricsProxySettings {
  /** `undefined` disables the proxy. */
  readonly baseUrl: string | undefined;
  /** Values are secrets. */
  readonly headers: readonly { readonly name: string; readonly value: string }[];
  /** Full paths, including the base URL's path. Empty allows all. */
  readonly pathAllowlist: readonly string[];
}

/** Sends a GET request. Rejects on a network error or a redirect. Header names are lowercase. */
export type MetricsServer = (
  url: string,
  headers: Readonly<Record<string, string>>,
  signal: AbortSignal,
) => Promise<{
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: HttpBody;
}>;

export interface MetricsProxyOptions {
  readonly isUiOn: boolean;
  /** Called per request, since a reload may change the settings. */
  readonly settings: () => MetricsProxySettings;
  readonly query: MetricsServer;
  readonly log: Log;
  /** Enforces ACLs: charts can show all nodes and services. */
  readonly guard?: Guard;
}

/** Request headers forwarded to the metrics server. */
const forwardedHeaders = [
  "accept",
  "accept-encoding",
  "accept-language",
  "if-modified-since",
  "if-none-match",
  "user-agent",
];
/** Response headers that are dropped: connection-level ones, and cookies, which would be set on this agent's origin. */
const droppedHeaders: ReadonlySet<string> = new Set([
  "connection",
  "content-length",
  "date",
  "keep-alive",
  "proxy-authenticate",
  "set-cookie",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
]);
/**
 * Sandboxes responses. Otherwise the server's pages would run on this agent's origin and could read the UI's tokens.
 */
const sandboxHeaders = {
  "Content-Security-Policy": "sandbox; default-src 'none'",
  "X-Content-Type-Options": "nosniff",
};

export function createMetricsProxyRoutes(options: MetricsProxyOptions): readonly Route[] {
  return routesOf(
    uiMetricsApi,
    { "/v1/internal/ui/metrics-proxy/{path}": { GET: (request) => proxied(request, options) } },
    options.guard,
  );
}

async function proxied(request: RoutedRequest, options: MetricsProxyOptions): Promise<HttpResponse> {
  const { isUiOn, log, query: queryServer } = options;
  const { baseUrl, headers, pathAllowlist } = options.settings();
  if (!isUiOn) throw new HttpError(404, "UI is not enabled");
  if (baseUrl === undefined) throw new HttpError(404, "Metrics proxy is not enabled");

  const url = urlBelow(baseUrl, request.rest);
  if (url === undefined) throw new HttpError(400, "Invalid path.");
  const path = decodedPath(url);
  if (pathAllowlist.length > 0 && !pathAllowlist.includes(path)) {
    log.error("target URL path is not allowed", { path, path_allowlist: pathAllowlist.join(", ") });
    return plainResponse(403, "");
  }

  url.search = withoutOwnTokens(request);
  try {
    const response = await queryServer(url.href, headersFor(request, headers), request.signal);
    return {
      status: response.status,
      headers: { ...shownHeaders(response.headers), ...sandboxHeaders },
      body: response.body,
    };
  } catch (error) {
    log.error("the ui_config.metrics_proxy backend did not respond", { path, error: messageOf(error) });
    throw new HttpError(502, "The metrics backend did not respond; see the agent's log");
  }
}

/** Returns the query as it was written, except for a `token` parameter that repeats a token for this agent. */
function withoutOwnTokens(request: RoutedRequest): string {
  const secrets = [givenTokenOf(request), request.agentToken].filter((secret) => secret !== "");
  const isOwn = (parameter: string): boolean => secrets.includes(new QueryParams(parameter).get("token"));
  return request.search
    .split("&")
    .filter((parameter) => !isOwn(parameter))
    .join("&");
}

/** Resolves a path under the base URL. Returns `undefined` if it escapes the base or is malformed. */
function urlBelow(baseUrl: string, rest: string): URL | undefined {
  const base = new URL(baseUrl);
  const start = base.pathname.replace(/\/+$/u, "");
  const parts: string[] = [];
  try {
    for (const part of decodeURIComponent(rest).split("/")) {
      if (part === "..") {
        if (parts.pop() === undefined) return undefined;
      } else if (part !== "" && part !== ".") parts.push(encodeURIComponent(part));
    }
  } catch (error) {
    if (error instanceof URIError) return undefined;
    throw error;
  }
  base.pathname = [start, ...parts].join("/");
  base.hash = "";
  return base;
}

/** Decodes the path for comparison with the allowlist. */
function decodedPath({ pathname }: URL): string {
  return displayText(decodePath(pathname));
}

function headersFor(
  request: RoutedRequest,
  added: MetricsProxySettings["headers"],
): Readonly<Record<string, string>> {
  const headers: Record<string, string> = {};
  for (const name of forwardedHeaders) {
    const value = request.header(name);
    if (value !== undefined) headers[name] = value;
  }
  if (request.remoteAddress !== "") headers["x-forwarded-for"] = request.remoteAddress;
  for (const { name, value } of added) headers[name.toLowerCase()] = value;
  return headers;
}

function shownHeaders(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => !droppedHeaders.has(name))
      .map(([name, value]) => [canonicalName(name), value]),
  );
}
