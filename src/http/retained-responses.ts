/**
 * Serves a recurring read from its retained response, for as long as the servers confirm its dependencies.
 *
 * The ordinary handler runs once, with a context that records its RPCs and cached reads, the request headers that it
 * reads, and its metrics. On a leader the response also gets a permit, with which a listener repeats it without calling
 * the app.
 */
import { assert } from "../lib/assert.ts";
import { hashText, Recurrence } from "../lib/retention/recurrence.ts";
import { permitMsMax, type RepeatPermit, type RepeatPermits } from "../lib/retention/repeat-permits.ts";
import type { RetainedMap } from "../lib/retention/retention.ts";
import { isBlockingRead } from "../wire/http/blocking-read.ts";
import type { Confirmation } from "../wire/rpc/dependency.ts";
import { RecordedReads } from "../wire/rpc/retained.ts";
import type { HttpContext, HttpRequest, HttpResponse } from "./types.ts";
import { requestKey, Variant } from "./scheduling/equal-reads.ts";
import type { Recording } from "./request-context.ts";
import type { ServerCall } from "../lib/load/request-trace.ts";
import type { Job } from "../lib/scheduling/slicer.ts";

/** Larger responses are still rendered once for each result, and are not worth a second copy. */
const bodyBytesMax = 1024 * 1024;
const lastContactHeader = "X-Consul-Lastcontact";

/** Excludes a request from repetition, for middleware that must see every request. */
export function forbidRepeat({ repeat }: HttpRequest): void {
  if (repeat === undefined) return;
  assert(repeat.permit === undefined, "middleware forbids a permit before it is granted");
  repeat.isWanted = false;
}

/** The servers vouch for no such reply. */
const consistent = /(?:^|&)consistent=?(?:&|$)/u;

export interface RetainedResponsesDeps {
  readonly context: HttpContext;
  /** Lets listeners repeat responses. */
  readonly permits?: RepeatPermits | undefined;
}

export type Responding = Promise<HttpResponse> | HttpResponse;
type Handle = (recording?: Recording) => Responding;

export interface Caller {
  readonly request: HttpRequest;
  readonly handle: Handle;
  readonly job: Job;
}

interface Entry extends Recording {
  readonly hash: number;
  readonly call: ServerCall | undefined;
  readonly response: HttpResponse & { readonly body: string | Uint8Array };
}

export class RetainedResponses {
  readonly #deps: RetainedResponsesDeps;
  readonly #entries: RetainedMap<string, Entry>;
  readonly #recurrence = new Recurrence();

  constructor(deps: RetainedResponsesDeps) {
    this.#deps = deps;
    this.#entries = deps.context.renderings.retention.map(({ reads }) => reads[Symbol.dispose]());
  }

  /** Requires a retainable route. Throws or rejects as the handler does. */
  respond(caller: Caller): Responding {
    const { request, handle, job } = caller;
    const isPlain = request.method === "GET" && !isBlockingRead(request) && !consistent.test(request.search);
    const key = isPlain ? requestKey(request, this.#deps.context) : undefined;
    if (key === undefined) return handle();
    const entry = this.#entries.get(key);
    if (entry === undefined || !entry.vary.matches(request)) return this.#miss(caller, key);
    const finish = (lastContactMs: Confirmation): Responding => {
      if (lastContactMs !== undefined) return this.#use(caller, entry, lastContactMs);
      if (confirmation instanceof Promise) job.trace?.close("forwarded");
      this.#entries.delete(key, entry);
      return this.#miss(caller, key);
    };
    const confirmation = entry.reads.confirm();
    if (!(confirmation instanceof Promise)) return finish(confirmation);
    job.trace?.open("forwarded");
    return confirmation.then(finish);
  }

  #miss(caller: Caller, key: string): Responding {
    const { request, handle } = caller;
    const isWanted = this.#recurrence.admits(hashText(key)) || request.repeat?.isWanted === true;
    return isWanted ? this.#record(caller, key) : handle();
  }

  #use({ request, job }: Caller, entry: Entry, lastContactMs: number): HttpResponse {
    const { response } = entry;
    this.#recurrence.used(entry.hash);
    job.trace?.addCall(entry.call);
    for (const replay of entry.measurements) replay();
    this.#offerPermit(request, entry, job);
    const lastContact = String(Math.floor(lastContactMs));
    if ((response.headers[lastContactHeader] ?? lastContact) === lastContact) return response;
    return { ...response, headers: { ...response.headers, [lastContactHeader]: lastContact } };
  }

  async #record({ request, handle, job }: Caller, key: string): Promise<HttpResponse> {
    const { context } = this.#deps;
    assert(request.method === "GET", "only the response to a GET is retained");
    const reads = new RecordedReads(context.rpc);
    const vary = new Variant();
    const measurements: (() => void)[] = [];
    let isRetained = false;
    try {
      const plain = await handle({ reads, vary, measurements });
      const { status, body } = plain;
      const isWhole = typeof body === "string" || body instanceof Uint8Array;
      if (status !== 200 || !isWhole || body.length > bodyBytesMax || reads.count === 0) return plain;
      const response = this.#encoded(request, { ...plain, body });
      const entry = { hash: hashText(key), call: job.trace?.call, response, reads, vary, measurements };
      this.#entries.set(key, entry, key.length + response.body.length);
      isRetained = true;
      this.#offerPermit(request, entry, job);
      return response;
    } finally {
      if (!isRetained) reads[Symbol.dispose]();
    }
  }

  /** Responses are retained as they are sent. */
  #encoded<Whole extends HttpResponse & { readonly body: string | Uint8Array }>(
    request: HttpRequest,
    response: Whole,
  ): Whole {
    const { gzip } = this.#deps.context.renderings;
    if (response.headers["Content-Encoding"] !== undefined) return response;
    if (gzip?.shouldCompress(response.body, request.header("accept-encoding")) !== true) return response;
    const headers = { ...response.headers, "Content-Encoding": "gzip" };
    return { ...response, headers, body: gzip.compress(response.body) };
  }

  #offerPermit({ repeat }: HttpRequest, entry: Entry, job: Job): void {
    if (repeat?.isWanted === true) repeat.permit = this.#openPermit(entry, job);
  }

  #openPermit({ reads, measurements, response }: Entry, { trace }: Job): RepeatPermit | undefined {
    const { permits, context } = this.#deps;
    if (permits === undefined) return undefined;
    const guarantee = reads.guarantee(() => permit.revoke());
    if (guarantee === undefined) return undefined;
    assert(reads.count > 0, "a permit has a dependency that can revoke it");
    assert(guarantee.validForMs > 0, "a permit begins within the leader lease and the lifetime of its token");
    const measureUse = (): void => {
      guarantee.measureUse?.();
      for (const replay of measurements) replay();
    };
    const permit = permits.open((useCount) => {
      guarantee[Symbol.dispose]();
      if (useCount === 0) return;
      context.metrics.weighted?.(useCount, measureUse);
      trace?.addRepeats(useCount, response.body.length);
    });
    const { slot, generation } = permit;
    return { slot, generation, validForMs: Math.min(permitMsMax, guarantee.validForMs) };
  }
}
