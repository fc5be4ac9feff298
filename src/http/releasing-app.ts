/** Answers the waiting blocking queries when the agent stops, so that their connections are not cut. */
import { pause } from "../lib/async/pause.ts";
import type { Clock } from "../lib/clock.ts";
import type { App } from "./app.ts";
import { plainResponse } from "./respond.ts";
import type { HttpRequest, HttpResponse } from "./types.ts";

/** Time for the last reads, after which the remaining queries fail. */
const releaseMs = 1000;
const blockingParameter = /(?:^|&)(?:index|hash)=[^&]*/gu;
const hasBlockingParameter = new RegExp(blockingParameter.source, "u");

export interface ReleasingApp {
  readonly app: App;
  /** Repeats each waiting query without blocking. Resolves when all have a response. */
  release(): Promise<void>;
}

export function releasingApp(app: App, clock: Clock): ReleasingApp {
  const waiting = new Set<(timeout: Promise<HttpResponse>) => Promise<void>>();
  const track = (request: HttpRequest): Promise<HttpResponse> | HttpResponse => {
    let body: Promise<Uint8Array> | undefined;
    const withSearch = (search: string): HttpRequest => ({
      method: request.method,
      path: request.path,
      search,
      header: (name) => request.header(name),
      body: (bytesMax) => (body ??= request.body(bytesMax)),
      signal: request.signal,
      remoteAddress: request.remoteAddress,
      remotePort: request.remotePort,
    });

    const response = app(request.method === "GET" ? request : withSearch(request.search));
    if (!(response instanceof Promise)) return response;

    return new Promise((resolve, reject) => {
      const release = (timeout: Promise<HttpResponse>): Promise<void> =>
        Promise.race([app(withSearch(request.search.replaceAll(blockingParameter, ""))), timeout]).then(
          resolve,
          reject,
        );
      waiting.add(release);
      // An app never rejects.
      void response.then((one) => {
        waiting.delete(release);
        resolve(one);
      }, reject);
    });
  };

  return {
    app: (request) => (mayBlock(request) ? track(request) : app(request)),
    release: async () => {
      const done = new AbortController();
      const timeout = pause(clock, releaseMs, done.signal).then(() =>
        plainResponse(503, "The agent is shutting down"),
      );
      await Promise.all([...waiting].map((release) => release(timeout)));
      done.abort();
    },
  };
}

/** A stream's index is a position: without it, the stream would start over. A snapshot ignores the index. */
function mayBlock({ method, path, search }: HttpRequest): boolean {
  if (search === "" || !hasBlockingParameter.test(search)) return false;
  return method === "GET"
    ? path !== "/v1/stream" && path !== "/v1/snapshot"
    : path.startsWith("/v1/discovery-chain/");
}
