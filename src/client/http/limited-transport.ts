import { abortedError, orAborted } from "../../lib/async/or-aborted.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { readAll, replay } from "./http-client.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "./transport.ts";

/** Keeps at most `count` requests under way, and so as many connections. Reads whole bodies. `cutOff` aborts all. */
export function limitTransport(transport: HttpTransport, count: number, cutOff: AbortSignal): HttpTransport {
  const turns = new Semaphore(count);
  const exchange = async (request: HttpRequest): Promise<HttpReply> => {
    const controller = new AbortController();
    const { signal } = controller;
    const abort = (): void => controller.abort();
    if (cutOff.aborted || request.signal?.aborted === true) throw abortedError();
    for (const cause of [cutOff, request.signal]) cause?.addEventListener("abort", abort);

    try {
      const reply = await transport.send({ ...request, signal });
      const body = replay([await readAll(reply.body)]);
      return { status: reply.status, header: (name) => reply.header(name), body };
    } finally {
      for (const cause of [cutOff, request.signal]) cause?.removeEventListener("abort", abort);
    }
  };

  return {
    send: (request) =>
      orAborted(
        turns.run(() => exchange(request)),
        request.signal,
      ),
    close: () => transport.close(),
  };
}
