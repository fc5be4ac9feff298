/** Reverse proxy with a stable address in front of an agent. Tests can close it, retarget it or stub responses. */
import type { Server } from "bun";

/** Disposing closes it permanently. */
export interface TestProxy extends AsyncDisposable {
  /** For example `http://127.0.0.1:23456`. */
  readonly url: string;
  /** URL to which requests are forwarded. */
  target: string;
  /** Intercepts a request. Returning `undefined` forwards it. */
  answer: (url: URL, request: Request) => Response | Promise<Response> | undefined;
  /** Drops all connections and refuses new ones. */
  shut(): Promise<void>;
  /** Listens again, at the same address. */
  open(): void;
}

/** Starts a proxy for `target` on a free port. */
export function startTestProxy(target: string): TestProxy {
  const listen = (port: number): Server<undefined> =>
    Bun.serve({
      hostname: "127.0.0.1",
      port,
      idleTimeout: 0,
      fetch: async (request) => forward(gate, request),
    });
  const gate: TestProxy = {
    url: "",
    target,
    answer: () => undefined,
    shut: async () => server.stop(true),
    open: () => void (server = listen(port)),
    [Symbol.asyncDispose]: async () => server.stop(true),
  };
  let server = listen(0);
  const port = server.port ?? 0;
  return Object.assign(gate, { url: `http://127.0.0.1:${port}` });
}

async function forward(gate: TestProxy, request: Request): Promise<Response> {
  const url = new URL(request.url);
  const intercepted = await gate.answer(url, request);
  if (intercepted !== undefined) return intercepted;
  const { method, headers, body, signal } = request;
  const reply = await fetch(gate.target + url.pathname + url.search, {
    method,
    headers,
    body,
    signal,
    redirect: "manual",
    // Passes compressed bodies through.
    decompress: false,
  });
  return new Response(reply.body, { status: reply.status, headers: reply.headers });
}
