/** Operator actions on two peered clusters, in order, and the conditions that show their effect. */
import type { PeerCluster } from "./cluster.ts";
import type { View } from "./view.ts";

/** `east` generates the first token and `west` uses it. Each peering is named after the other cluster. */
export interface Pair {
  readonly east: PeerCluster;
  readonly west: PeerCluster;
}

export interface Step {
  readonly name: string;
  /** Returns a response to compare, if any. */
  do(pair: Pair): Promise<string | void>;
  /** Conditions that must hold before the baseline is recorded. */
  readonly shows: readonly Condition[];
  /** The step interrupts the peering stream. */
  readonly breaks?: boolean;
}

/** Condition on the responses of all servers of a cluster to one request. */
export type Condition = (view: View) => boolean;

function sign(cluster: string, request: string, wanted: (response: string) => boolean): Condition {
  return (view) => {
    const responses = [...view].filter(([key]) => key.startsWith(cluster) && key.endsWith(request));
    if (responses.length === 0) throw new Error(`nobody asks ${cluster} for ${request}`);
    return responses.every(([, response]) => wanted(response));
  };
}
const has = (cluster: string, request: string, text: string): Condition =>
  sign(cluster, request, (response) => response.includes(text));
const lacks = (cluster: string, request: string, text: string): Condition =>
  sign(cluster, request, (response) => !response.includes(text));

const linked = [has("east", "/v1/peerings", '"ACTIVE"'), has("west", "/v1/peerings", '"ACTIVE"')];
const dbInWest = "/v1/health/service/db?peer=east";
const webInEast = "/v1/health/service/web?peer=west";

/** Peers two clusters: `maker` generates the token and `taker` uses it. */
async function establishPeering(maker: PeerCluster, taker: PeerCluster): Promise<string> {
  const made = await maker.change("POST", "/v1/peering/token", {
    PeerName: taker.name,
    Meta: { owner: "größer" },
  });
  const { PeeringToken } = JSON.parse(made) as { PeeringToken: string };
  const response = await taker.change("POST", "/v1/peering/establish", {
    PeerName: maker.name,
    PeeringToken,
  });
  return `${Buffer.from(PeeringToken, "base64").toString()}\n${response}`;
}

const dbCheck = (Status: string): object => ({
  Node: "box1",
  CheckID: "db-alive",
  Name: "alive",
  Notes: "asks it",
  Output: `is ${Status}`,
  ServiceID: "db1",
  Status,
});

/** Step that updates a check, which the peer must then see in the service's health. */
const health = (name: string, Status: string, before?: (pair: Pair) => Promise<void>): Step => ({
  name,
  breaks: before !== undefined,
  do: async (pair) => {
    await before?.(pair);
    await pair.east.change("PUT", "/v1/catalog/register", {
      Node: "box1",
      SkipNodeUpdate: true,
      Check: dbCheck(Status),
    });
  },
  shows: [...linked, has("west", dbInWest, `"Status":"${Status}"`), has("east", webInEast, '"web1"')],
});

const entry = ({ east }: Pair, body: object): Promise<string> => east.change("PUT", "/v1/config", body);
const exported = (...names: readonly string[]): object => ({
  Kind: "exported-services",
  Name: "default",
  Services: names.map((Name) => ({ Name, Consumers: [{ Peer: "west" }] })),
});

export const steps: readonly Step[] = [
  { name: "link", do: ({ east, west }) => establishPeering(east, west), shows: linked },
  {
    name: "export from east",
    do: async (pair) => {
      const { east } = pair;
      await east.change("PUT", "/v1/catalog/register", {
        Node: "box1",
        Address: "192.0.2.1",
        TaggedAddresses: { lan: "192.0.2.1", wan: "198.51.100.1" },
        NodeMeta: { rack: "7" },
        Service: {
          ID: "db1",
          Service: "db",
          Tags: ["primary"],
          Meta: { version: "1" },
          Port: 5432,
          Weights: { Passing: 3, Warning: 1 },
          TaggedAddresses: { wan: { Address: "198.51.100.1", Port: 15432 } },
        },
        Checks: [{ Node: "box1", CheckID: "up", Name: "up", Status: "passing" }, dbCheck("passing")],
      });
      await east.change("PUT", "/v1/catalog/register", {
        Node: "box1",
        Address: "192.0.2.1",
        Service: {
          Kind: "connect-proxy",
          ID: "db1-sidecar-proxy",
          Service: "db-sidecar-proxy",
          Port: 21000,
          Proxy: { DestinationServiceName: "db", DestinationServiceID: "db1", Config: { a: 1 } },
        },
      });
      await east.change("PUT", "/v1/catalog/register", {
        Node: "box2",
        Address: "192.0.2.2",
        Service: { ID: "db2", Service: "db", Address: "db2.example", Port: 5433 },
      });
      // Proxies reach peer clusters through a mesh gateway.
      await east.change("PUT", "/v1/catalog/register", {
        Node: "gateway",
        Address: "192.0.2.9",
        TaggedAddresses: { wan: "198.51.100.9" },
        Service: {
          Kind: "mesh-gateway",
          Service: "mesh-gateway",
          Port: 8443,
          TaggedAddresses: { wan: { Address: "198.51.100.9", Port: 443 } },
        },
      });
      await entry(pair, exported("db", "nobody"));
    },
    shows: [
      has("west", dbInWest, '"db2"'),
      has("west", dbInWest, '"db1"'),
      has("west", "/v1/health/connect/db?peer=east", '"PeerMeta"'),
    ],
  },
  {
    name: "export from west, everything",
    do: async ({ west }) => {
      await west.change("PUT", "/v1/catalog/register", {
        Node: "box1",
        Address: "192.0.2.3",
        Service: { ID: "web1", Service: "web", Port: 80, Connect: { Native: true } },
      });
      await west.change("PUT", "/v1/config", {
        Kind: "exported-services",
        Name: "default",
        Services: [{ Name: "*", Consumers: [{ Peer: "east" }] }],
      });
    },
    shows: [has("east", webInEast, '"web1"'), has("east", "/v1/peerings", '"web"')],
  },
  health("health gets worse", "critical"),
  {
    name: "the protocol changes",
    do: async (pair) => {
      await entry(pair, { Kind: "service-defaults", Name: "db", Protocol: "http" });
    },
    shows: [has("west", "/v1/health/connect/db?peer=east", '"Protocol":"http"')],
  },
  {
    name: "an instance goes",
    do: async ({ east }) => {
      await east.change("PUT", "/v1/catalog/deregister", { Node: "box2", ServiceID: "db2" });
    },
    shows: [lacks("west", dbInWest, '"db2"')],
  },
  health("another leader in east", "passing", ({ east }) => east.moveLeader()),
  health("another leader in west", "warning", ({ west }) => west.moveLeader()),
  health("east starts again", "passing", ({ east }) => east.restart()),
  health("west starts again", "critical", ({ west }) => west.restart()),
  {
    name: "a new token for the old link",
    do: ({ east, west }) => establishPeering(east, west),
    shows: linked,
  },
  health("and health after it", "passing"),
  {
    name: "another certificate authority in east",
    do: async ({ east }) => {
      await east.change("PUT", "/v1/connect/ca/configuration", {
        Provider: "consul",
        Config: { PrivateKeyType: "rsa", PrivateKeyBits: 2048 },
      });
    },
    shows: [has("west", "/v1/peering/east", 'PEM\\n","PEM')],
  },
  health("west dials under the new one", "warning", ({ west }) => west.restart()),
  {
    name: "a snapshot from before an entry was gone",
    do: async ({ east }) => {
      const archive = await east.servers[0].snapshot();
      await east.change("DELETE", "/v1/config/exported-services/default");
      await east.change("PUT", "/v1/snapshot", archive);
    },
    shows: [...linked, has("west", dbInWest, '"db1"')],
  },
  {
    name: "no export any more",
    do: async ({ east }) => {
      await east.change("DELETE", "/v1/config/exported-services/default");
    },
    shows: [lacks("west", dbInWest, '"db1"'), lacks("west", "/v1/peerings", '"db"')],
  },
  {
    name: "export again",
    do: async (pair) => {
      await entry(pair, exported("db"));
    },
    shows: [has("west", dbInWest, '"db1"')],
  },
  {
    name: "west deletes the link",
    do: ({ west }) => west.change("DELETE", "/v1/peering/east"),
    shows: [has("east", "/v1/peerings", '"TERMINATED"'), lacks("west", "/v1/peerings", '"east"')],
  },
  {
    name: "east deletes it too",
    do: ({ east }) => east.change("DELETE", "/v1/peering/west"),
    shows: [lacks("east", "/v1/peerings", '"west"'), lacks("east", webInEast, '"web1"')],
  },
  {
    name: "link the other way round",
    do: ({ east, west }) => establishPeering(west, east),
    shows: [...linked, has("west", dbInWest, '"db1"'), has("east", webInEast, '"web1"')],
  },
  {
    name: "who made the token deletes the link",
    do: ({ west }) => west.change("DELETE", "/v1/peering/east"),
    shows: [has("east", "/v1/peerings", '"TERMINATED"'), lacks("west", "/v1/peerings", '"east"')],
  },
];
