/** Estimates the round trip between two nodes from their network coordinates. */
import { agentIdentity } from "../../client/agent/agent.ts";
import { coordinateDatacenters, coordinateNodes, type Coordinate } from "../../client/catalog/coordinate.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { distanceSeconds } from "../../domain/round-trip.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { boolFlag } from "../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../output/format.ts";

interface Pair {
  readonly names: readonly [string, string];
  readonly coordinates: readonly [Coordinate | undefined, Coordinate | undefined];
}

function isNode(name: string, wanted: string): boolean {
  return name.toLowerCase() === wanted.toLowerCase();
}

async function findLan(client: HttpClient, names: readonly [string, string]): Promise<Pair> {
  const entries = await orFail(coordinateNodes(client), (reason) => `Error getting coordinates: ${reason}`);
  const of = (name: string): ReadonlyMap<string, Coordinate> =>
    new Map(entries.filter((entry) => isNode(entry.Node, name)).map((entry) => [entry.Segment, entry.Coord]));
  const [first, second] = [of(names[0]), of(names[1])];
  // Only coordinates of the same segment can be compared. A node in exactly one segment decides
  // which, since it may be a client; nodes in several are servers, and those are in all of them.
  const only = (set: ReadonlyMap<string, Coordinate>): string | undefined =>
    set.size === 1 ? [...set.keys()][0] : undefined;
  const segment = only(second) ?? only(first) ?? "";
  return { names, coordinates: [first.get(segment), second.get(segment)] };
}

async function findWan(client: HttpClient, names: readonly [string, string]): Promise<Pair> {
  const parts = names.map((name) => name.split("."));
  if (parts.some((part) => part.length !== 2)) {
    throw new CommandFailure("Node names must be specified as <node name>.<datacenter> with -wan");
  }
  const datacenters = await orFail(
    coordinateDatacenters(client),
    (reason) => `Error getting coordinates: ${reason}`,
  );
  const [first, second] = parts.map(([node = "", datacenter = ""]) =>
    datacenters
      .filter((one) => one.Datacenter === datacenter)
      .flatMap((one) => one.Coordinates.map((entry) => ({ ...entry, area: one.AreaID })))
      .filter((entry) => isNode(entry.Node, node)),
  );
  for (const a of first ?? []) {
    const b = (second ?? []).find((entry) => entry.area === a.area);
    if (b !== undefined) return { names, coordinates: [a.Coord, b.Coord] };
  }
  return { names, coordinates: [undefined, undefined] };
}

export const rttCommand = defineCommand({
  usage: "rtt [options] node1 [node2]",
  writes: "nothing",
  about: `Prints the round-trip time that the network coordinates of two nodes predict.

    $ {program} rtt web-1 db-1
    $ {program} rtt -wan server-1.dc1 server-1.dc2

The second node defaults to the agent's own. Names are node names, as "{program} members" shows them; with
-wan they are followed by a dot and the datacenter, such as "server-1.dc1".`,
  flags: {
    ...clientFlags,
    format: formatFlag,
    wan: boolFlag("Use WAN coordinates."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { args, flags } = context;
    const [first, given] = args;
    if (first === undefined || args.length > 2) {
      throw new CommandFailure("One or two node names must be specified", { helpTo: "stderr" });
    }

    const client = await connect(context);
    let second = given;
    if (second === undefined) {
      const self = await orFail(agentIdentity(client), (reason) => `Unable to look up agent info: ${reason}`);
      second = flags.wan ? `${self.nodeName}.${self.datacenter}` : self.nodeName;
    }

    const find = flags.wan ? findWan : findLan;
    const { names, coordinates } = await find(client, [first, second]);
    const [a, b] = coordinates;
    if (a === undefined || b === undefined) {
      const missing = a === undefined ? names[0] : names[1];
      throw new CommandFailure(`Could not find a coordinate for node ${JSON.stringify(missing)}`);
    }

    const ms = (distanceSeconds(a, b) * 1000).toFixed(3);
    const source = flags.wan ? "WAN" : "LAN";
    if (isJson) printJson(context, { Nodes: names, RTTMs: Number(ms), Coordinates: source });
    else context.out(`Estimated ${names[0]} <-> ${names[1]} rtt: ${ms} ms (using ${source} coordinates)`);
    return 0;
  },
});
