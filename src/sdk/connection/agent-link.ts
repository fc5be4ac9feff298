import { DirectTransport } from "../../client/http/direct/direct-transport.ts";
import { fetchTransport, type Fetch } from "../../client/http/fetch-transport.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../../client/http/transport.ts";
import type { ConsulOptions } from "../options.ts";
import type { PlainRequest } from "../put-sync.ts";
import type { AgentAddress } from "./addresses.ts";
import { budgetOf, type ConnectionBudget } from "./budget.ts";
import { FreshConnections } from "./fresh-connections.ts";
import { HostLookup } from "./host-lookup.ts";
import { NodeHttpTransport } from "./node-http-transport.ts";
import { isRepeatable } from "./request-kinds.ts";
import { loadSocketOptions, needsSocketOptions } from "./socket-options.ts";
import { socketsOf } from "./sockets.ts";
import { isStockFetch } from "./stock-fetch.ts";

/** Sends requests to one agent. Their targets lack the agent's path prefix. */
export class AgentLink {
  readonly address: AgentAddress;
  readonly budget: ConnectionBudget;
  readonly names: HostLookup = new HostLookup();
  readonly #options: ConsulOptions;
  readonly #fresh = new FreshConnections();
  /** The outcome of `#open`, until a request fails. */
  #opening: Promise<DirectTransport | undefined> | undefined;
  #direct: DirectTransport | undefined;
  #nodeHttp: NodeHttpTransport | undefined;
  #isClosed = false;
  /** The latest socket options; `undefined` if `fetch` can reach the agent. */
  #socket: object | undefined;

  /** Throws `TypeError` for settings that the caller's `fetch` would ignore. */
  constructor(address: AgentAddress, options: ConsulOptions) {
    if (options.fetch !== undefined && (options.tls !== undefined || address.endpoint.kind === "unix")) {
      throw new TypeError("a custom fetch cannot be combined with tls or a unix:// address");
    }
    if (options.tls !== undefined && !address.endpoint.secure && address.endpoint.kind === "tcp") {
      throw new TypeError(`the tls option needs an https:// address, not ${address.text}`);
    }
    this.address = address;
    this.budget = budgetOf(address, options);
    this.#options = options;
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    try {
      const required = await (this.#opening ??= this.#open());
      const transport =
        this.#nodeHttp?.isPatched === true ? this.#nodeHttp : (required ?? this.#choose(request));
      return await transport.send({ ...request, target: this.address.pathPrefix + request.target });
    } catch (error) {
      // The certificates may have been replaced.
      if (request.signal?.aborted !== true) this.#opening = undefined;
      throw error;
    }
  }

  /** Closes idle connections, and the others when they finish. Later requests keep no connection. */
  close(): void {
    this.#isClosed = true;
    this.#fresh.close();
    this.#nodeHttp?.close();
    this.#direct?.close();
  }

  /** Returns `undefined` if requests need the caller's `fetch`. */
  describe(target: string, headers: PlainRequest["headers"]): PlainRequest | undefined {
    const { origin, pathPrefix, endpoint } = this.address;
    if (this.#options.fetch !== undefined) return undefined;

    // `fetch` cannot apply name constraints to a common name.
    const socket = this.#socket ?? (endpoint.secure && isStockFetch() ? {} : undefined);
    return { url: origin + pathPrefix + target, headers, socket };
  }

  /** Returns the transport for a Unix socket or TLS settings, which `fetch` cannot take. */
  async #open(): Promise<DirectTransport | undefined> {
    const { fetch, tls } = this.#options;
    if (fetch !== undefined || !needsSocketOptions(this.address, tls)) return undefined;
    this.#socket = await loadSocketOptions(this.address, tls);
    this.#nodeHttp?.close();
    this.#nodeHttp = new NodeHttpTransport(this.address, { ...this.#socket, lookup: this.names.lookup });
    if (this.#isClosed) this.#nodeHttp.close();
    return this.#replaceDirect();
  }

  #choose(request: HttpRequest): HttpTransport {
    const { fetch } = this.#options;
    if (fetch === undefined && isStockFetch()) return this.#direct ?? this.#replaceDirect();
    const send: Fetch = fetch ?? globalThis.fetch;
    const sendOnce: Fetch = (url, init) => send(url, this.#fresh.apply(init, fetch !== undefined));
    return fetchTransport(this.address.origin, isRepeatable(request) ? send : sendOnce);
  }

  #replaceDirect(): DirectTransport {
    this.#direct?.close();
    this.#direct = new DirectTransport(this.budget.pool, socketsOf(this.address, this.#socket, this.names));
    if (this.#isClosed) this.#direct.close();
    return this.#direct;
  }
}
