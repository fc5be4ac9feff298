/** An instance of `web` that responds with its ID. Its sidecar is a TLS listener with a leaf certificate. */
import { Consul, type Registration } from "../../src/sdk/client.ts";
import { ApiCaller } from "../support/api-caller.ts";

interface Placement {
  readonly id: string;
  readonly node: string;
  readonly hasLease: boolean;
  /** URL of the agent. */
  readonly address: string;
  readonly token: string;
  /** The sidecar has the next port. */
  readonly port: number;
  readonly tls: { readonly cert: string; readonly key: string };
}

export class WebInstance implements AsyncDisposable {
  readonly id: string;
  /** Query that selects the instance in the override routes. */
  readonly selector: string;
  readonly #placement: Placement;
  readonly #client: Consul;
  #listeners: { stop(isForced: boolean): Promise<void> }[] = [];
  #registrations: Registration[] = [];

  constructor(placement: Placement) {
    this.id = placement.id;
    this.selector = `node=${placement.node}&service-id=${placement.id}`;
    this.#placement = placement;
    this.#client = new Consul({ address: placement.address, token: placement.token });
  }

  listen(): void {
    const { port, tls } = this.#placement;
    const app = { hostname: "127.0.0.1", idleTimeout: 0, fetch: () => new Response(this.id) };
    this.#listeners = [Bun.serve({ ...app, port }), Bun.serve({ ...app, port: port + 1, tls })];
  }

  /** Also closes open connections. */
  async stopListening(): Promise<void> {
    for (const listener of this.#listeners.splice(0)) await listener.stop(true);
  }

  /** Registers the sidecar and then the instance. Both are passing, even if they do not listen. */
  async register(weight = 1): Promise<void> {
    const { id, node, hasLease, port, address, token } = this.#placement;
    const common = { address: "127.0.0.1", weight, ttlMs: 3_600_000, lease: hasLease && { node } };
    const Proxy = { DestinationServiceName: "web", DestinationServiceID: id };
    const options = { deregisterOnExit: false };
    this.#registrations = [
      await this.#client.register(
        {
          ...common,
          name: "web-proxy",
          id: `${id}-proxy`,
          port: port + 1,
          definition: { Kind: "connect-proxy", Proxy },
        },
        options,
      ),
      await this.#client.register({ ...common, name: "web", id, port }, options),
    ];
    if (hasLease) return;
    // Only the status of a heartbeat survives a restart of Consul's agent.
    const agent = new ApiCaller({ httpUrl: address }, token);
    for (const one of this.#registrations)
      await agent.json(`PUT agent/check/pass/service:${one.id}:heartbeat`);
  }

  async deregister(): Promise<void> {
    for (const registration of this.#registrations.splice(0).toReversed()) await registration.deregister();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopListening();
    await this.#client[Symbol.asyncDispose]();
  }
}
