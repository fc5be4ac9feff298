/** Local HTTP server for commands that talk to a browser. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { Page, PageRequest, PageServer } from "../../cli/host.ts";
import { bindErrorMessage } from "../../lib/text/bind-text.ts";
import { renderHostPort } from "../../lib/ip.ts";
import type { NetAddress } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";

function toPageRequest({ method = "GET", url = "/", rawHeaders }: IncomingMessage): PageRequest {
  // `headers` would drop a second Host.
  const headers = new Map<string, string>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name = "", value = ""] = rawHeaders.slice(at, at + 2);
    const before = headers.get(name.toLowerCase());
    headers.set(name.toLowerCase(), before === undefined ? value : `${before}, ${value}`);
  }
  return { method, target: url, headers: Object.fromEntries(headers) };
}

/** Resolves when the page is sent or the browser disconnects. */
async function send(response: ServerResponse, pending: Promise<Page>): Promise<void> {
  // The browser may disconnect before the page is ready.
  const closed = once(response, "close");
  const page = await pending;
  const headers = {
    "Content-Type": "text/html; charset=utf-8",
    "Cache-Control": "no-store",
    Connection: "close",
    ...page.headers,
  };
  response.writeHead(page.status, headers).end(page.body);
  await closed;
}

/** Rejects with `NetworkError` if the address cannot be listened on. */
export async function servePages(
  at: NetAddress,
  respond: (request: PageRequest) => Promise<Page>,
): Promise<PageServer> {
  const sent = new Set<Promise<void>>();
  const server = createServer((request, response) => {
    const work = send(response, respond(toPageRequest(request)));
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
