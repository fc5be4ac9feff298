/** Local HTTP server for a command that waits for a browser callback. */
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { Page, PageServer } from "../../cli/host.ts";
import { bindErrorMessage } from "../../lib/text/bind-text.ts";
import { renderHostPort } from "../../lib/ip.ts";
import type { NetAddress } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";

/** Resolves when the page is sent or the browser disconnects. */
async function send(response: ServerResponse, page: Page): Promise<void> {
  const closed = once(response, "close");
  const headers = {
    "Content-Type": "text/html; charset=utf-8",
    "Cache-Control": "no-store",
    Connection: "close",
  };
  response.writeHead(page.status, headers).end(page.html);
  await closed;
}

/** Rejects with `NetworkError` if the address cannot be listened on. */
export async function servePages(
  at: NetAddress,
  respond: (target: string) => Promise<Page>,
): Promise<PageServer> {
  const sent = new Set<Promise<void>>();
  const server = createServer((request, response) => {
    const work = respond(request.url ?? "/").then((page) => send(response, page));
    sent.add(work);
    void work.finally(() => sent.delete(work));
  });
  server.listen(at);
  try {
    await once(server, "listening");
  } catch (cause) {
    const { code: errno = "", message } = cause as NodeJS.ErrnoException;
    const text = bindErrorMessage("tcp", renderHostPort(at.host, at.port), { errno, message });
    throw new NetworkError(text, { errno, address: at.host, cause });
  }
  const bound = server.address();
  return {
    port: typeof bound === "object" && bound !== null ? bound.port : at.port,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(sent);
      // Browsers open connections that they may never use.
      server.close();
      server.closeAllConnections();
    },
  };
}
