/** The lookup of a node by the end of its name, against the evaluation of the same filter on all nodes. */
import { expect, test } from "bun:test";
import { nodeSuffixFilter, parseNodeSuffixFilter } from "../../wire/dns/node-suffix-filter.ts";
import { seededRng } from "../../lib/rng.ts";
import { walkNodesBelow } from "../../state/catalog/reads.ts";
import { nodes } from "../../state/catalog/tables.ts";
import { compileRequestFilter } from "../../wire/filter/request-filter.ts";
import { catalogNodes } from "../../wire/rpc/methods.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { AclWorld } from "../acl/testing/kit.ts";
import { Server } from "../server.ts";
import { serverEndpoints } from "../server-endpoints.ts";
import { StateStore } from "../../state/store/store.ts";
import { stoppedClock } from "../testing/kit.ts";

test("the index has the nodes that the filter matches", () => {
  const [store, rng] = [new StateStore(), seededRng(1)];
  const labels = ["a", "A", "ab", "b", "b-a", ""];
  const name = (): string =>
    Array.from({ length: 1 + rng.below(4) }, () => labels[rng.below(6)]).join(".") || "c";
  let matched = 0;
  for (let index = 1; index < 400; index += 1) {
    nodes.put(store, index, Node.make({ Node: name() }));
    nodes.delete(store, index, name());
    const suffix = name();
    const filter = nodeSuffixFilter(suffix) ?? "";
    const passes = compileRequestFilter(filter, Node, { clock: stoppedClock });
    const expected = nodes.all(store).filter((node) => passes?.(node));
    expect(parseNodeSuffixFilter(filter)).toBe(suffix);
    expect(new Set(walkNodesBelow(store, suffix))).toEqual(new Set(expected));
    matched += expected.length;
  }
  expect(matched).toBeGreaterThan(400);
});

test("the reply has the first readable node, and does not reveal hidden ones", async () => {
  const world = await AclWorld.open();
  await world.policy({ Name: "some", Rules: 'node_prefix "open" { policy = "read" }' });
  const { SecretID: Token } = await world.token({ Policies: [{ ID: "", Name: "some" }] });
  const hidden = Array.from({ length: 300 }, (_, at) => `hidden${at}.example`);
  for (const name of [...hidden, "open1.example", "open2.example", "hidden.secret"]) {
    nodes.put(world.store, 99, Node.make({ Node: name }));
  }
  world.store.commit();
  const server = new Server(world.context, serverEndpoints());
  const list = async (Filter = ""): Promise<unknown> => {
    const reply = await server.call(
      catalogNodes,
      DCSpecificRequest.make({ Datacenter: "dc1", Token, Filter }),
    );
    return [reply.Nodes?.map((node) => node?.Node), reply.ResultsFilteredByACLs];
  };

  expect(await list(nodeSuffixFilter("example"))).toEqual([["open1.example"], false]);
  expect(await list(nodeSuffixFilter("secret"))).toEqual([[], false]);
  expect(await list("Node matches `(?i)[.]example$`")).toEqual([["open1.example", "open2.example"], true]);
});
