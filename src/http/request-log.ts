/** Request logging with Consul's messages: every request at debug level, failures as errors. */
import type { Clock } from "../lib/clock.ts";
import { renderDuration } from "../lib/duration.ts";
import { quoteGo } from "../lib/go/quote.ts";
import type { Log, LogFields } from "../lib/log.ts";
import { clipped, hasTokenParam, redactedUrl, withoutSecrets } from "./redact.ts";
import { remoteOf, type HttpRequest } from "./types.ts";

export class RequestLog {
  readonly #log: Log;
  readonly #clock: Clock | undefined;
  readonly #warned = new Set<string>();

  constructor(log: Log, clock: Clock | undefined) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Reports whether `begin` may log this request. */
  wants(request: HttpRequest): boolean {
    return this.#log.wants("debug") || request.search.includes("token=");
  }

  /** Returns a callback that logs the finished request, or `undefined` if debug logging is off. */
  begin(request: HttpRequest): (() => void) | undefined {
    if (request.search.includes("token=") && this.#log.wants("warn")) this.#warnOfToken(request);
    if (!this.#log.wants("debug")) return undefined;
    const clock = this.#clock;
    const startMs = clock?.monotonicMs() ?? 0;
    return () => {
      const latency = clock === undefined ? undefined : renderDuration((clock.monotonicMs() - startMs) * 1e6);
      this.#log.debug("Request finished", { ...about(request), latency });
    };
  }

  /** Logs a failed request. If the client has disconnected, logs at debug level only. */
  failed(request: HttpRequest, text: string): void {
    const fields = { ...about(request), error: withoutSecrets(text, request) };
    if (request.signal.aborted) this.#log.debug("Request cancelled", fields);
    else this.#log.error("Request error", fields);
  }

  /** Logs the first request with each problem. */
  warnOnce(request: HttpRequest, problem: string): void {
    if (this.#warned.has(problem)) return;
    this.#warned.add(problem);
    this.#log.warn("Request has doubtful input, which is logged only once", { ...about(request), problem });
  }

  /** Logs a malformed query string, given the regular expression match that found the error. */
  undecodable(request: HttpRequest, { 0: found, index }: RegExpExecArray): void {
    const error =
      found === ";"
        ? "invalid semicolon separator in query"
        : `invalid URL escape ${quoteGo(request.search.slice(index, index + 3))}`;
    this.#log.error("Failed to decode query", { from: about(request)["from"], error });
  }

  #warnOfToken(request: HttpRequest): void {
    if (hasTokenParam(request.search)) {
      this.#log.warn("This request used the token query parameter, which is deprecated", {
        logUrl: clipped(redactedUrl(request)),
      });
    }
  }
}

function about(request: HttpRequest): LogFields {
  return { method: request.method, url: clipped(redactedUrl(request)), from: remoteOf(request) };
}
