/**
 * `/debug/pprof/…`: profiles of the agent process, if `enable_debug` is set.
 *
 * Paths, headers and errors match Go's `net/http/pprof`, for the profiles that apply here. As in Consul, the paths
 * return 404 while disabled.
 */
import { profileApi } from "../../wire/api/agent.ts";
import { plainResponse } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

/** Produces profiles. Rejection messages are safe to expose. */
export interface ProfileSource {
  isOn(): boolean;
  /** The process's arguments. */
  readonly commandLine: readonly string[];
  cpu(durationMs: number, signal: AbortSignal): Promise<Uint8Array>;
  trace(durationMs: number, signal: AbortSignal): Promise<Uint8Array>;
  heap(): Promise<Uint8Array>;
  tasks(): Promise<Uint8Array>;
}

/** Maximum duration of a profile. */
const secondsMax = 3_600;

/** Profile descriptions for the index page. */
const profiles: Readonly<Record<string, string>> = {
  cmdline: "the command line of the process",
  goroutine: "pending asynchronous resources: timers, sockets, requests",
  heap: "live objects on the heap",
  profile: "CPU profile; set the duration with ?seconds=30",
  trace: "execution trace for go tool trace; set the duration with ?seconds=1",
};

/**
 * Returns the routes. `source` is consulted per request. With ACLs enabled, authorized tokens need no `enable_debug`.
 */
export function createProfileRoutes(source: ProfileSource, guard?: Guard): readonly Route[] {
  const handle: Route["handle"] = (request) =>
    source.isOn() ? respond(request, source) : plainResponse(404, "");
  // Go's handlers take any method.
  return routesOf(profileApi, { "/debug/pprof/{profile}": { GET: handle } }, guard).map((route) => ({
    ...route,
    methods: [],
  }));
}

async function respond(request: RoutedRequest, source: ProfileSource): Promise<HttpResponse> {
  switch (request.rest) {
    case "":
      return index();
    case "cmdline":
      return plainResponse(200, source.commandLine.join("\u0000"));
    case "profile":
      return profile("profile", await source.cpu(secondsOf(request, 30) * 1000, request.signal));
    case "trace":
      return profile("trace", await source.trace(secondsOf(request, 1) * 1000, request.signal));
    case "heap":
    case "allocs":
      return profile(request.rest, await source.heap());
    case "goroutine":
      return profile("goroutine", await source.tasks());
    default:
      return plainResponse(404, "Unknown profile\n", { "X-Go-Pprof": "1" });
  }
}

function secondsOf({ query }: RoutedRequest, fallback: number): number {
  const text = query.get("seconds");
  const seconds = text === "" ? fallback : Number(text);
  if (!Number.isFinite(seconds) || seconds > secondsMax) {
    throw new HttpError(400, "profile duration exceeds the maximum\n", {
      "X-Go-Pprof": "1",
    });
  }
  return seconds > 0 ? seconds : fallback;
}

function profile(name: string, body: Uint8Array): HttpResponse {
  const headers = {
    "Content-Type": "application/octet-stream",
    "Content-Disposition": `attachment; filename="${name}"`,
    "X-Content-Type-Options": "nosniff",
  };
  return { status: 200, headers, body };
}

function index(): HttpResponse {
  const rows = Object.entries(profiles).map(
    ([name, what]) => `<li><a href="${name}">${name}</a>: ${what}</li>`,
  );
  const body = `<html><head><title>/debug/pprof/</title></head><body><ul>\n${rows.join("\n")}\n</ul></body></html>\n`;
  return { status: 200, headers: { "Content-Type": "text/html; charset=utf-8" }, body };
}
