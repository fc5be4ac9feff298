/** Phases of a large catalog that changes while programs such as Prometheus and Traefik watch it. */
import { range } from "../dns-load.ts";
import { forEachConcurrently, type HttpClient } from "../support/http-client.ts";

const instancesPerNode = 10;

/** A catalog in which 40 % of the nodes run the service `big`, and other services have about 25 instances each. */
export class Fleet {
  readonly client: HttpClient;
  readonly nodeCount: number;
  readonly serviceCount: number;
  readonly #failing = new Set<number>();

  constructor(client: HttpClient, nodeCount: number) {
    this.client = client;
    this.nodeCount = nodeCount;
    this.serviceCount = Math.ceil(nodeCount * 0.4);
  }

  async register(node: number): Promise<void> {
    const Node = `node-${node}`;
    const Meta = { zone: `z${node % 3}`, rack: `r${node % 50}` };
    const instances = range(instancesPerNode).flatMap((slot) => {
      const isBig = slot === 0 && node < this.serviceCount;
      const Service = {
        ID: `i${slot}`,
        Service: isBig ? "big" : `svc-${(node * instancesPerNode + slot) % this.serviceCount}`,
        Port: 20_000 + slot,
        Tags: [`v${node % 2}`, "http", "traefik.enable=true"],
        Meta: { version: `1.${node % 7}`, team: `t${slot}` },
      };
      return [{ Service: { Verb: "set", Node, Service } }, setCheck(node, slot, true)];
    });
    const Address = `198.18.${node >> 8}.${node & 255}`;
    await this.client.put("/v1/txn", [
      { Node: { Verb: "set", Node: { Node, Address, Meta } } },
      ...instances,
    ]);
  }

  /** Makes an instance fail, or pass again. */
  async toggleHealth(node: number, slot: number): Promise<void> {
    const id = node * instancesPerNode + slot;
    if (!this.#failing.delete(id)) this.#failing.add(id);
    await this.client.put("/v1/txn", [setCheck(node, slot, !this.#failing.has(id))]);
  }
}

function setCheck(node: number, slot: number, isPassing: boolean): object {
  const Check = {
    Node: `node-${node}`,
    CheckID: `service:i${slot}`,
    Name: "HTTP health",
    ServiceID: `i${slot}`,
    Status: isPassing ? "passing" : "critical",
    Output: `HTTP GET /health: ${isPassing ? "200 OK" : "503"}`,
  };
  return { Check: { Verb: "set", Check } };
}

type Run = (fleet: Fleet) => Promise<void>;

/** Makes one change per round, and waits until every watcher has its new result. */
function watched(
  paths: readonly string[],
  rounds: number,
  change: (fleet: Fleet, round: number) => Promise<unknown>,
): Run {
  return async (fleet) => {
    const { client } = fleet;
    let replies = await Promise.all(paths.map((path) => client.get(path)));
    for (let round = 0; round < rounds; round += 1) {
      const waiting = replies.map(({ index }, at) => client.wait(paths[at] ?? "", index));
      await Bun.sleep(30);
      await change(fleet, round);
      replies = await Promise.all(waiting);
    }
  };
}

const copies = (count: number, path: string): readonly string[] => range(count).map(() => path);
const filters = range(21).map((at) => {
  const filter = `Service.Meta.version != "1.${at % 7}" or Node.Meta.zone != "z${at % 3}" or Node.Meta.rack == "r0"`;
  return `/v1/health/service/big?filter=${encodeURIComponent(filter)}`;
});

/** The phases in order. Later ones need the first. `changes` is the number of changes to each large result. */
export const phasesOf = (changes: number): Readonly<Record<string, Run>> => ({
  "register all instances": (fleet) =>
    forEachConcurrently({ count: fleet.nodeCount, concurrency: 8 }, (node) => fleet.register(node)),
  "a watcher per service, 3,000 changes": async (fleet) => {
    const paths = range(fleet.serviceCount).map((service) => `/v1/health/service/svc-${service}?passing`);
    await using _watchers = await fleet.client.watch(paths, () => undefined);
    await forEachConcurrently({ count: 3_000, concurrency: 4 }, (at) =>
      fleet.toggleHealth((at * 7) % fleet.nodeCount, 1 + (at % 9)),
    );
    await Bun.sleep(500);
  },
  [`100 watchers of one large service, ${changes} changes`]: watched(
    copies(100, "/v1/health/service/big?passing"),
    changes,
    (fleet, round) => fleet.toggleHealth(round, 0),
  ),
  [`21 filters on it, ${changes} changes`]: watched(filters, changes, (fleet, round) =>
    fleet.toggleHealth((round * 50) % fleet.serviceCount, 0),
  ),
  [`3 watchers of all checks, ${changes} changes`]: watched(
    copies(3, "/v1/health/state/any"),
    changes,
    (fleet, round) => fleet.toggleHealth(round, 5),
  ),
  [`20 watchers of service names, ${changes} changes`]: watched(
    copies(20, "/v1/catalog/services"),
    changes,
    ({ client }, round) =>
      client.put("/v1/txn", [
        {
          Service: {
            Verb: "set",
            Node: `node-${round}`,
            Service: { ID: "new", Service: `new-${round}`, Port: 1 },
          },
        },
      ]),
  ),
  [`20 watchers of all nodes, ${changes} changes`]: watched(
    copies(20, "/v1/catalog/nodes"),
    changes,
    ({ client }, round) =>
      client.put("/v1/catalog/register", { Node: `extra-${round}`, Address: "198.19.0.1" }),
  ),
  [`the UI's lists, ${changes} changes`]: async (fleet) => {
    for (const round of range(changes)) {
      await fleet.toggleHealth(round, 6);
      await fleet.client.get("/v1/internal/ui/services");
      if (round < 3) await fleet.client.get("/v1/internal/ui/nodes");
    }
  },
  "3 snapshots": async (fleet) => {
    for (const round of range(3)) {
      await fleet.toggleHealth(round, 7);
      await fleet.client.get("/v1/snapshot");
    }
  },
  "a tenth of the nodes leave": ({ client, nodeCount }) =>
    forEachConcurrently({ count: Math.floor(nodeCount / 10), concurrency: 8 }, (at) =>
      client.put("/v1/catalog/deregister", { Node: `node-${at * 10}` }),
    ),
});
