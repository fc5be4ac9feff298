/**
 * The built-in L4 mesh proxy.
 *
 * Inbound clients must present a mesh certificate and be authorized by the agent. Outbound connections verify that the
 * instance's certificate names the expected service. Source: Consul's connect/proxy.
 */
import type { HttpClient } from "../../client/http/http-client.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import {
  hostPort,
  type Connection,
  type NetAddress,
  type NetListener,
  type ConnectionHandler,
} from "../../lib/net.ts";
import { isGatewayOf, relayRequests } from "../../mesh/gateway-requests/relay.ts";
import type { MeshNet, MeshPeer } from "../host.ts";
import { AgentQueries } from "./agent-queries.ts";
import { Identity } from "./identity.ts";
import type { ProxyLog } from "./log.ts";
import { upstreamText, type L4PublicListener, type L4Plan, type L4Upstream } from "./plan.ts";

export interface L4ProxyDeps {
  readonly client: HttpClient;
  readonly net: MeshNet;
  readonly clock: Clock;
  readonly log: ProxyLog;
  readonly signal: AbortSignal;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

/** Maximum instances tried per connection. */
const triesMax = 3;
/** Concurrent handshakes per upstream. Without a limit, a burst of thousands would all time out. */
const handshakesMax = 64;

export class L4Proxy {
  readonly #deps: L4ProxyDeps;
  readonly #identity: Identity;
  readonly #queries: AgentQueries;
  readonly #service: string;
  readonly #listeners = new Map<string, Promise<NetListener | undefined>>();
  readonly #open = new Set<Connection>();

  constructor(service: string, deps: L4ProxyDeps) {
    this.#deps = deps;
    this.#service = service;
    this.#identity = new Identity(service, deps);
    this.#queries = new AgentQueries(deps);
    deps.signal.addEventListener("abort", () => void this.#close());
  }

  /** Applies a new plan. Unchanged listeners stay open. */
  async follow({ inboundListener, upstreams }: L4Plan): Promise<void> {
    await this.#identity.ready;
    const wanted = new Map<string, () => Promise<NetListener | undefined>>();
    if (inboundListener !== undefined) {
      wanted.set(JSON.stringify(inboundListener), () =>
        this.#listen("public listener", inboundListener.at, (client) =>
          this.#handleInbound(client, inboundListener),
        ),
      );
    }
    for (const one of upstreams) {
      const slots = new Semaphore(handshakesMax);
      const leadOut = (client: Connection): Promise<void> =>
        relayTo(client, () => slots.run(() => this.#dialUpstream(one)));
      wanted.set(JSON.stringify(one), () => this.#listen(upstreamText(one), one.at, leadOut));
    }
    for (const [key, listener] of this.#listeners) {
      if (wanted.has(key)) continue;
      this.#listeners.delete(key);
      await (await listener)?.close();
    }
    for (const [key, open] of wanted) if (!this.#listeners.has(key)) this.#listeners.set(key, open());
    await Promise.all(this.#listeners.values());
  }

  async #listen(
    listener: string,
    at: NetAddress,
    serve: (client: Connection) => Promise<void>,
  ): Promise<NetListener | undefined> {
    const { net, log } = this.#deps;
    try {
      const opened = await net.listen(at, (client) => {
        this.#open.add(client);
        serve(client)
          .catch((error: unknown) => {
            log("error", "a connection failed", {
              listener,
              from: client.remote.host,
              error: messageOf(error),
            });
            client.destroy();
          })
          .finally(() => this.#open.delete(client));
      });

      log("info", "Starting listener", { listener, bind_addr: hostPort(opened.address) });
      return opened;
    } catch (error) {
      log("error", "failed to start a listener", { listener, error: messageOf(error) });
      return undefined;
    }
  }

  async #handleInbound(
    client: Connection,
    { service, connectTimeoutMs, handshakeTimeoutMs }: L4PublicListener,
  ): Promise<void> {
    const { net, log } = this.#deps;
    const identity = this.#identity.current;
    if (identity === undefined) return client.destroy();

    const secured = await net.accept(client, identity, handshakeTimeoutMs).catch((error: unknown) => {
      // Debug level: the agent's TCP checks connect without a handshake.
      log("debug", "mTLS handshake with a client failed", {
        from: client.remote.host,
        error: messageOf(error),
      });
      client.destroy();
    });
    if (secured === undefined) return;

    const { connection, peer } = secured;
    const reach = (): Promise<Connection> => net.connect(service, { timeoutMs: connectTimeoutMs });
    if (isGatewayOf(this.#identity.trustDomain, peer.uri)) {
      const mayCall = (uri: string): Promise<boolean> =>
        this.#authorize({ ...peer, uri }, handshakeTimeoutMs);
      return relayTo(connection, reach, (server) => relayRequests(connection, server, mayCall));
    }

    try {
      if (!(await this.#authorize(peer, handshakeTimeoutMs))) return connection.destroy();
    } catch (error) {
      connection.destroy();
      throw error;
    }
    await relayTo(connection, reach);
  }

  async #authorize(peer: MeshPeer, timeoutMs: number): Promise<boolean> {
    const reason = await this.#queries.refusal(this.#service, peer, timeoutMs);
    if (reason !== undefined) this.#deps.log("warn", "refused a caller", { client: peer.uri, reason });
    return reason === undefined;
  }

  /** Dials instances in random order. */
  async #dialUpstream(upstream: L4Upstream): Promise<Connection> {
    const { net, random } = this.#deps;
    const identity = this.#identity.current;
    const left = [...(await this.#queries.targets(upstream, this.#identity.trustDomain))];
    let last: unknown = new Error(`no healthy instance of ${upstream.name} is in the mesh`);
    for (let tries = 0; tries < triesMax && left.length > 0 && identity !== undefined; tries += 1) {
      const [target] = left.splice(random(left.length), 1);
      if (target === undefined) break;
      try {
        const call = { timeoutMs: upstream.connectTimeoutMs, announces: target.sni };
        const { authorities = identity.authorities } = target;
        const reached = await net.connectSecurely(target.at, { ...identity, authorities }, call);
        if (target.uris.includes(reached.peer.uri)) return reached.connection;
        reached.connection.destroy();
        last = new Error(`${hostPort(target.at)} is ${reached.peer.uri}, not ${target.uris.join(" or ")}`);
      } catch (error) {
        last = error;
      }
    }
    throw last;
  }

  async #close(): Promise<void> {
    for (const listener of this.#listeners.values()) await (await listener)?.close();
    for (const connection of this.#open) connection.destroy();
  }
}

/** Dials and relays. Closing either side closes the other. */
async function relayTo(
  client: Connection,
  reach: () => Promise<Connection>,
  pass = (server: Connection): Promise<void> => relay(client, server),
): Promise<void> {
  let server: Connection;
  try {
    server = await reach();
  } catch (error) {
    client.destroy();
    throw error;
  }
  await pass(server);
}

/** Copies bytes in both directions, with backpressure, until both sides end or one fails. */
function relay(one: Connection, other: Connection): Promise<void> {
  return Promise.all([passOn(one, other), passOn(other, one)]).then(() => undefined);
}

/** Settles when `from` is closed. */
function passOn(from: Connection, to: Connection): Promise<void> {
  return new Promise((resolve) => {
    let hasEnded = false;
    const handler: ConnectionHandler = {
      data: (bytes) => {
        if (!to.write(bytes)) from.pause();
      },
      ended: () => {
        hasEnded = true;
        to.end();
      },
      // `from` has drained its write buffer, so reading from the other side can resume.
      drained: () => to.resume(),
      closed: (error) => {
        if (!hasEnded || error !== undefined) to.destroy();
        resolve();
      },
    };
    from.handle(handler);
  });
}
