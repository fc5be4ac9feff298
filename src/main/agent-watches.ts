/**
 * An agent's watches. They call its HTTP handler in-process, so they need no certificate and do not depend on the
 * listen address.
 */
import { renderExchangeFailure } from "../client/http/transport-text.ts";
import type { Agent } from "../agent/agent.ts";
import { AgentWatches } from "../agent/watches/agent-watches.ts";
import { HttpClient } from "../client/http/http-client.ts";
import type { ClientSettings } from "../client/http/settings.ts";
import type { HttpReply, HttpTransport, HttpRequest as SentRequest } from "../client/http/transport.ts";
import { watchSource } from "../client/watch/watch-source.ts";
import type { Config } from "../config/config.ts";
import type { App } from "../http/app.ts";
import type { HttpBody, HttpResponse } from "../http/types.ts";
import type { Log } from "../lib/log.ts";
import type { Watch } from "../domain/watches/watch-spec.ts";
import { orAborted } from "../lib/async/or-aborted.ts";
import { userShell } from "../lib/shell.ts";
import { defaultShell } from "../runtime/windows/system.ts";
import type { ProcessHost } from "./process-host.ts";

export interface AgentWatchOptions {
  readonly host: Pick<ProcessHost, "checkIo">;
  readonly app: App;
  readonly config: Config;
  readonly log: Log;
  readonly agent: Pick<Agent, "clock" | "tokens">;
}

/** Creates the watches without starting them. */
export function createAgentWatches({ app, config, log, agent, host }: AgentWatchOptions): AgentWatches {
  const transport = localTransport(app);
  return new AgentWatches({
    clock: agent.clock,
    tokens: agent.tokens,
    log,
    io: host.checkIo(),
    shell: userShell(process.env, defaultShell),
    hasHttp: config.addresses.http.length + config.addresses.https.length > 0,
    open: (watch) => watchSource(new HttpClient(transport, localSettings(watch)), watch.spec),
  });
}

function localSettings({ token, datacenter }: Watch): ClientSettings {
  return {
    endpoint: { kind: "tcp", secure: false, authority: "localhost", host: "127.0.0.1", port: 0 },
    pathPrefix: "",
    token,
    renderFailure: renderExchangeFailure,
    basicAuth: undefined,
    tls: {
      authorities: undefined,
      certificate: undefined,
      key: undefined,
      serverName: undefined,
      verify: true,
    },
    datacenter: datacenter === "" ? undefined : datacenter,
    namespace: undefined,
    partition: undefined,
  };
}

/** An in-process transport to the HTTP handler. Supports only requests without a body. */
export function localTransport(app: App): HttpTransport {
  return {
    send: (request) => orAborted(respond(app, request), request.signal),
    close: () => undefined,
  };
}

async function respond(app: App, request: SentRequest): Promise<HttpReply> {
  const at = request.target.indexOf("?");
  const headers = lowerCased(request.headers);
  const response: HttpResponse = await app({
    method: request.method,
    path: at < 0 ? request.target : request.target.slice(0, at),
    search: at < 0 ? "" : request.target.slice(at + 1),
    header: (name) => headers.get(name),
    body: async () => new Uint8Array(0),
    signal: request.signal ?? new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  const replyHeaders = lowerCased(response.headers);
  return {
    status: response.status,
    header: (name) => replyHeaders.get(name),
    body: chunks(response.body),
  };
}

function lowerCased(headers: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
}

async function* chunks(body: HttpBody): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  if (body instanceof Uint8Array) yield body;
  else if (typeof body === "string") yield encoder.encode(body);
  else for await (const part of body) yield typeof part === "string" ? encoder.encode(part) : part;
}
