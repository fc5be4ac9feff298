/** Two peered clusters with real Envoys. */
import { Mesh } from "./mesh.ts";
import { eventually } from "./programs.ts";

/** Timeout for the CAs and gateways of both clusters to start. */
const waitMs = 120_000;
const http = (Name: string): object => ({ Kind: "service-defaults", Name, Protocol: "http" });

/** Peers two clusters: `east` generates the token and `west` dials. */
export async function establishPeering(west: Mesh, east: Mesh): Promise<void> {
  const made = await eventually(
    () => east.api("/peering/token", { PeerName: "west" }, "POST"),
    (text) => text !== "",
    waitMs,
  );
  const { PeeringToken } = JSON.parse(made) as { readonly PeeringToken: string };
  await eventually(
    () => west.api("/peering/establish", { PeerName: "east", PeeringToken }, "POST"),
    () => true,
    waitMs,
  );
}

/**
 * `web` in `west` calls `shop`, `db` and `old` in `east`, `cart` in `west`, and `store`, which redirects to `shop` in
 * `east`. Peering traffic goes through both mesh gateways.
 */
export class PeeredMeshes implements AsyncDisposable {
  readonly west: Mesh;
  readonly east: Mesh;
  /** External service without a proxy. */
  #outside: Bun.Server<undefined> | undefined;

  constructor(envoys: readonly string[]) {
    this.west = new Mesh(envoys);
    this.east = new Mesh(envoys);
  }

  async start(): Promise<void> {
    const { west, east } = this;
    await Promise.all([west.startAgent(), east.startAgent()]);
    for (const mesh of [east, west]) {
      await mesh.addGateway("mesh", "gate");
      await mesh.api("/config", { Kind: "mesh", Peering: { PeerThroughMeshGateways: true } });
    }
    await this.#fillEast();
    for (const name of ["store", "cart", "shop"]) await west.api("/config", http(name));
    await west.add({ name: "cart", id: "cart-west" });
    // Without a healthy gateway, servers would dial each other directly.
    for (const mesh of [east, west])
      await eventually(
        () => mesh.api("/health/service/gate?passing"),
        (found) => found.includes("gate"),
        waitMs,
      );
    await establishPeering(west, east);
    const Redirect = { Service: "shop", Peer: "east" };
    await west.api("/config", { Kind: "service-resolver", Name: "store", Redirect });
    await west.add({ name: "web", upstreams: ["store", "cart"], peered: { east: ["shop", "db", "old"] } });
  }

  async #fillEast(): Promise<void> {
    const { east } = this;
    for (const name of ["shop", "cart"]) await east.api("/config", http(name));
    for (const name of ["shop", "cart", "db"]) await east.add({ name, id: `${name}-east` });
    this.#outside = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => Response.json({ id: "old" }) });
    const Service = { ID: "old", Service: "old", Port: this.#outside.port };
    await east.api("/catalog/register", { Node: "elsewhere", Address: "127.0.0.1", Service });
    await east.api("/config", { Kind: "terminating-gateway", Name: "out", Services: [{ Name: "old" }] });
    await east.addGateway("terminating", "out");
    const Services = ["shop", "cart", "db", "old"].map((Name) => ({ Name, Consumers: [{ Peer: "west" }] }));
    await east.api("/config", { Kind: "exported-services", Name: "default", Services });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.west[Symbol.asyncDispose]();
    await this.east[Symbol.asyncDispose]();
    await this.#outside?.stop(true);
  }
}
