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
import type { Confirmation } from "../wire/rpc/dependency.ts";
import { RecordedReads } from "../wire/rpc/retained.ts";
import type { HttpContext, HttpRequest, HttpResponse } from "./types.ts";
import type { Recording } from "./request-context.ts";

const keyLengthMax = 2_048;
/** Larger responses are still rendered once for each result, and are not worth a second copy. */
const bodyBytesMax = 1024 * 1024;
const lastContactHeader = "X-Consul-Lastcontact";

/** Excludes a request from repetition, for middleware that must see every request. */
export function forbidRepeat({ repeat }: HttpRequest): void {
  if (repeat === undefined) return;
  assert(repeat.permit === undefined, "middleware forbids a permit before it is granted");
  repeat.isWanted = false;
}

export interface RetainedResponsesDeps {
  readonly context: HttpContext;
  /** Lets listeners repeat responses. */
  readonly permits?: RepeatPermits | undefined;
}

export type Responding = Promise<HttpResponse> | HttpResponse;
export type Handle = (recording?: Recording) => Responding;

interface Entry extends Recording {
  readonly hash: number;
  readonly response: HttpResponse;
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
  respond(request: HttpRequest, handle: Handle): Responding {
    // Each blocking query has another index, and must not displace the requests that recur.
    const isPlain = request.method === "GET" && !isBlockingRead(request);
    const key = isPlain ? requestKey(request, this.#deps.context) : undefined;
    if (key === undefined) return handle();
    const entry = this.#entries.get(key);
    if (entry === undefined || !isSameVariant(entry, request)) return this.#miss(request, key, handle);
    const finish = (lastContactMs: Confirmation): Responding => {
      if (lastContactMs !== undefined) return this.#use(request, entry, lastContactMs);
      this.#entries.delete(key, entry);
      return this.#miss(request, key, handle);
    };
    const confirmation = entry.reads.confirm();
    return confirmation instanceof Promise ? confirmation.then(finish) : finish(confirmation);
  }

  #miss(request: HttpRequest, key: string, handle: Handle): Responding {
    const isWanted = this.#recurrence.admits(hashText(key)) || request.repeat?.isWanted === true;
    return isWanted ? this.#record(request, key, handle) : handle();
  }

  #use(request: HttpRequest, entry: Entry, lastContactMs: number): HttpResponse {
    const { response } = entry;
    this.#recurrence.used(entry.hash);
    for (const replay of entry.measurements) replay();
    this.#offerPermit(request, entry);
    const lastContact = String(Math.floor(lastContactMs));
    if ((response.headers[lastContactHeader] ?? lastContact) === lastContact) return response;
    return { ...response, headers: { ...response.headers, [lastContactHeader]: lastContact } };
  }

  async #record(request: HttpRequest, key: string, handle: Handle): Promise<HttpResponse> {
    const { context } = this.#deps;
    assert(request.method === "GET", "only the response to a GET is retained");
    const reads = new RecordedReads(context.rpc);
    const vary = new Map<string, string | undefined>();
    const measurements: (() => void)[] = [];
    let isRetained = false;
    try {
      const plain = await handle({ reads, vary, measurements });
      const { status, body } = plain;
      const isWhole = typeof body === "string" || body instanceof Uint8Array;
      if (status !== 200 || !isWhole || body.length > bodyBytesMax || reads.count === 0) return plain;
      const response = this.#encoded(request, { ...plain, body });
      const entry = { hash: hashText(key), response, reads, vary, measurements };
      this.#entries.set(key, entry, key.length + response.body.length);
      isRetained = true;
      this.#offerPermit(request, entry);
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

  #offerPermit({ repeat }: HttpRequest, entry: Entry): void {
    if (repeat?.isWanted === true) repeat.permit = this.#openPermit(entry);
  }

  #openPermit({ reads, measurements }: Entry): RepeatPermit | undefined {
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
      if (useCount > 0) context.metrics.weighted?.(useCount, measureUse);
    });
    const { slot, generation } = permit;
    return { slot, generation, validForMs: Math.min(permitMsMax, guarantee.validForMs) };
  }
}

export function isBlockingRead({ method, search }: HttpRequest): boolean {
  return method === "GET" && search.includes("index=");
}

/** Identifies a read with its token and namespace. Returns `undefined` if it is too long to keep. */
export function requestKey(
  request: HttpRequest,
  context: Pick<HttpContext, "agentToken">,
): string | undefined {
  const tokens = `${request.header("x-consul-token")}\n${request.header("authorization")}\n${request.header("x-consul-namespace")}`;
  const key = `${request.path}?${request.search}\n${tokens}\n${request.header("accept-encoding")}\n${context.agentToken?.()}`;
  return key.length > keyLengthMax ? undefined : key;
}

export function isSameVariant({ vary }: Pick<Recording, "vary">, request: HttpRequest): boolean {
  for (const [name, value] of vary) if (request.header(name) !== value) return false;
  return true;
}
