import { fetchTransport, type Fetch } from "../../client/http/fetch-transport.ts";
import type { HttpReply, HttpRequest } from "../../client/http/transport.ts";
import type { ConsulOptions } from "../options.ts";
import type { PlainRequest } from "../put-sync.ts";
import type { AgentAddress } from "./addresses.ts";
import { budgetOf, type ConnectionBudget } from "./budget.ts";
import { isRepeatable } from "./request-kinds.ts";
import { socketFetch } from "./socket-fetch.ts";
import { loadSocketOptions, needsSocketOptions } from "./socket-options.ts";

/** Sends requests to one agent. Their targets lack the agent's path prefix. */
export class AgentLink {
  readonly address: AgentAddress;
  readonly budget: ConnectionBudget;
  readonly #options: ConsulOptions;
  #fetch: Promise<Fetch> | undefined;
  /** The latest socket options; `undefined` with the runtime's `fetch`. */
  #socket: object | undefined;

  /** Throws `TypeError` for settings that the caller's `fetch` would ignore. */
  constructor(address: AgentAddress, options: ConsulOptions) {
    if (options.fetch !== undefined && (options.tls !== undefined || address.endpoint.kind === "unix"))
      throw new TypeError("a custom fetch cannot be combined with tls or a unix:// address");
    if (options.tls !== undefined && !address.endpoint.secure && address.endpoint.kind === "tcp")
      throw new TypeError(`the tls option needs an https:// address, not ${address.text}`);
    this.address = address;
    this.budget = budgetOf(address, options);
    this.#options = options;
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    try {
      const send = await (this.#fetch ??= this.#open());
      // Bun's `fetch` sends a PUT or DELETE again if a reused connection breaks. Other runtimes ignore this option.
      const sendOnce: Fetch = (url, init) => send(url, { ...init, keepalive: false });
      const transport = fetchTransport(this.address.origin, isRepeatable(request) ? send : sendOnce);
      return await transport.send({ ...request, target: this.address.pathPrefix + request.target });
    } catch (error) {
      // The certificates may have been replaced.
      if (request.signal?.aborted !== true) this.#fetch = undefined;
      throw error;
    }
  }

  /** Returns `undefined` if requests need the caller's `fetch`. */
  describe(target: string, headers: PlainRequest["headers"]): PlainRequest | undefined {
    const { origin, pathPrefix } = this.address;
    if (this.#options.fetch !== undefined) return undefined;
    return { url: origin + pathPrefix + target, headers, socket: this.#socket };
  }

  async #open(): Promise<Fetch> {
    const { address } = this;
    const { fetch, tls } = this.#options;
    if (fetch !== undefined || !needsSocketOptions(address, tls)) return fetch ?? globalThis.fetch;
    this.#socket = await loadSocketOptions(address, tls);
    return socketFetch(address.endpoint.secure, this.#socket);
  }
}
