/** Begins the traces of HTTP requests. */
import type { RequestSource, RequestTrace } from "../../lib/load/request-trace.ts";
import { traceIdOf } from "../../lib/load/traceparent.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import type { HttpRequest, Route } from "../types.ts";

const streams = /^\/v1\/(?:stream|agent\/monitor|agent\/metrics\/stream)/u;
const longByDesign = /^\/debug\/|^\/v1\/(?:operator\/load|agent\/(?:diagnose|leave|may-stop|ready))/u;
const blocks = /(?:^|&)(?:index=0*[1-9]|hash=[^&])/u;

interface Traits {
  /** By method. A client cannot add a name. */
  readonly operations: ReadonlyMap<string, string>;
  readonly isStream: boolean;
  readonly mayBeSlow: boolean;
}

export class HttpTracer {
  readonly #traits = new Map<Route, Traits>();

  begin({ load, address }: Job, request: HttpRequest, route: Route): RequestTrace | undefined {
    const { method, search } = request;
    const traits = this.#traits.get(route) ?? this.#addTraits(route);
    const trace = load.begin(
      new HttpSource(request, address, traits.operations.get(method) ?? route.pattern),
    );
    if (trace === undefined) return undefined;
    trace.mayBeSlow = traits.mayBeSlow;
    // A discovery chain with overrides is read with POST.
    const mayBlock = search !== "" && (method === "GET" || method === "POST");
    // Covers the waits within the agent, as in its cache.
    if (traits.isStream || (mayBlock && blocks.test(search))) trace.open("parked");
    return trace;
  }

  #addTraits(route: Route): Traits {
    const traits = traitsOf(route);
    this.#traits.set(route, traits);
    return traits;
  }
}

function traitsOf({ pattern }: Route): Traits {
  const isStream = streams.test(pattern);
  const operations = new Map(
    ["GET", "PUT", "POST", "DELETE"].map((method) => [method, `${method} ${pattern}`]),
  );
  return { operations, isStream, mayBeSlow: !isStream && !longByDesign.test(pattern) };
}

class HttpSource implements RequestSource {
  readonly isClient = true;
  readonly address: string;
  readonly operation: string;
  readonly #request: HttpRequest;

  constructor(request: HttpRequest, address: string, operation: string) {
    this.#request = request;
    this.address = address;
    this.operation = operation;
  }

  get traceId(): string {
    return traceIdOf(this.#request.header("traceparent"));
  }
}
