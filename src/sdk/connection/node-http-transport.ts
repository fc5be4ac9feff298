/** Transport for a Unix socket or TLS settings while a mock or a tracer has patched `node:http` or `node:https`. */
import { idleMsMax } from "../../client/http/direct/connection-pool.ts";
import { headersOf, networkError, urlOf } from "../../client/http/fetch-transport.ts";
import { readAll } from "../../client/http/http-client.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../../client/http/transport.ts";
import { builtinModule } from "../runtime.ts";
import type { AgentAddress } from "./addresses.ts";
import { identityOptions } from "./server-identity.ts";

interface Incoming extends AsyncIterable<Uint8Array> {
  readonly statusCode: number;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  on(event: "error", listener: () => void): void;
}

interface NodeAgent {
  keepAlive: boolean;
  readonly freeSockets?: Readonly<Record<string, readonly { destroy(): void }[]>>;
}

interface NodeHttp {
  readonly Agent: new (options: object) => NodeAgent;
  readonly request: (
    url: string,
    options: object,
    onResponse: (incoming: Incoming) => void,
  ) => { on(event: "error", listener: (error: Error) => void): void; end(body: unknown): void };
}

export class NodeHttpTransport implements HttpTransport {
  readonly #http: NodeHttp;
  readonly #origin: string;
  readonly #settings: object;
  readonly #agent: NodeAgent;

  /** `settings` come from `loadSocketOptions`. Throws `ClientUseError` if the runtime lacks the modules. */
  constructor({ origin, endpoint }: AgentAddress, settings: object) {
    const name = endpoint.secure ? "node:https" : "node:http";
    this.#http = builtinModule(name, "a Unix socket or a TLS setting") as NodeHttp;
    this.#origin = origin;
    this.#settings = settings;
    this.#agent = new this.#http.Agent({
      keepAlive: true,
      timeout: idleMsMax,
      ...settings,
      ...identityOptions(settings),
    });
  }

  /** Anything unknown counts as a patch, which costs only speed. */
  get isPatched(): boolean {
    // Deno's `node:http` resends a write if a reused connection breaks.
    if ("Deno" in globalThis) return false;
    return !/^function request\(.*ClientRequest/su.test(Function.prototype.toString.call(this.#http.request));
  }

  async send({ method, target, headers, body, signal }: HttpRequest): Promise<HttpReply> {
    const url = urlOf(this.#origin, target);
    const fields = Object.fromEntries(headersOf(headers));
    const bytes = body === undefined || body instanceof Uint8Array ? body : await readAll(body);
    // Without a length, Node sends the body of a DELETE unframed, and the agent reads it as the next request.
    if (bytes !== undefined) fields["Content-Length"] = String(bytes.length);
    const options = { ...this.#settings, agent: this.#agent, method, signal, headers: fields };
    const incoming = await new Promise<Incoming>((resolve, reject) => {
      const outgoing = this.#http.request(url, options, resolve);
      outgoing.on("error", reject);
      outgoing.end(bytes);
    }).catch((cause: unknown) => {
      throw networkError(cause);
    });
    // The reader gets the error. Without one, it must not be an uncaught exception.
    incoming.on("error", () => undefined);
    return {
      status: incoming.statusCode,
      header: (name) => incoming.headers[name.toLowerCase()]?.toString(),
      body: chunksOf(incoming),
    };
  }

  /** Closes idle connections. Pending and later requests close theirs when they finish. */
  close(): void {
    this.#agent.keepAlive = false;
    for (const socket of Object.values(this.#agent.freeSockets ?? {}).flat()) socket.destroy();
  }
}

async function* chunksOf(incoming: Incoming): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of incoming) yield new Uint8Array(chunk);
  } catch (cause) {
    throw networkError(cause);
  }
}
