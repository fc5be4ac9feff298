/** The subset of `fetch` that `fetchTransport` uses, on `node:http` and `node:https`. */
import type { Fetch } from "../../client/http/fetch-transport.ts";
import { builtinModule } from "../runtime.ts";

interface Incoming extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
  on(event: "error", listener: () => void): void;
  destroy(): void;
  resume(): void;
}

interface NodeHttp {
  readonly Agent: new (options: object) => object;
  request(
    url: string,
    options: object,
    onResponse: (incoming: Incoming) => void,
  ): { on(event: "error", listener: (error: Error) => void): void; end(body: unknown): void };
}

const bodilessStatuses = [204, 205, 304];
/** Idle connections count against the agent's limit. Same as in Node's `fetch`. */
const idleTimeoutMs = 4_000;

/** Idle connections do not keep the process alive. Throws `ClientUseError` if the runtime lacks the modules. */
export function socketFetch(isSecure: boolean, socket: object): Fetch {
  const http = builtinModule(
    isSecure ? "node:https" : "node:http",
    "a Unix socket or a TLS setting",
  ) as NodeHttp;
  const agent = new http.Agent({ keepAlive: true, timeout: idleTimeoutMs, ...socket });
  return async (url, { method, headers, body, signal }) => {
    const incoming = await new Promise<Incoming>((resolve, reject) => {
      // `Headers` trims the values, as `fetch` does.
      const fields = new Headers(headers);
      // Without a length, Node sends the body of a DELETE unframed, and the agent reads it as the next request.
      if (body instanceof Uint8Array) fields.set("content-length", String(body.length));
      const options = { ...socket, agent, method, signal, headers: Object.fromEntries(fields) };
      const outgoing = http.request(url, options, resolve);
      outgoing.on("error", reject);
      outgoing.end(body);
    });
    // The reader gets the error. Without one, it must not be an uncaught exception.
    incoming.on("error", () => undefined);
    const { statusCode: status } = incoming;
    if (bodilessStatuses.includes(status)) incoming.resume();
    return new Response(bodilessStatuses.includes(status) ? null : streamOf(incoming), {
      status,
      headers: incoming.headers,
    });
  };
}

function streamOf(incoming: Incoming): ReadableStream<Uint8Array> {
  const chunks = incoming[Symbol.asyncIterator]();
  return new ReadableStream({
    pull: async (stream) => {
      const next = await chunks.next();
      if (next.done === true) stream.close();
      // `fetch` yields no `Buffer`.
      else stream.enqueue(new Uint8Array(next.value));
    },
    cancel: () => incoming.destroy(),
  });
}
