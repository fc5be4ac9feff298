import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { HealthCheck, Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import {
  deleteNode,
  ensureNode,
  register,
  deleteCheck,
  ensureCheck,
  deleteService,
} from "../testing/at-once.ts";
import { findInstances, instancesIndex, nodeServices, collectServices } from "./reads.ts";
import { checksInState, serviceChecks } from "./health.ts";
import {
  nodes as nodeTable,
  nodesIndex,
  servicesIndex,
  checksIndex,
  indexOfService,
  extinctionIndex,
} from "./tables.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { ensureService } from "./services.ts";
import { getNode, getNodeById, getService, nodeChecks, services, checks } from "./tables.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { listNodes, checkServiceNodes } from "./testing/reads.ts";

const idA = "aaaaaaaa-0000-4000-8000-000000000001";
const idB = "bbbbbbbb-0000-4000-8000-000000000002";

function node(name: string, more: Partial<Node> = {}): Node {
  return Node.make({ Node: name, Address: "10.0.0.1", Datacenter: "dc1", ...more });
}
function service(id: string, more: Partial<NodeService> = {}): NodeService {
  return NodeService.make({ ID: id, Service: id, ...more });
}
function check(nodeName: string, id: string, more: Partial<HealthCheck> = {}): HealthCheck {
  return HealthCheck.make({ Node: nodeName, CheckID: id, Name: id, Status: "passing", ...more });
}

test("a check's LastTransition changes only with its status", () => {
  const store = new StateStore();
  ensureNode(store, 1, node("a"));
  const set = (index: number, more: Partial<HealthCheck>): unknown => {
    ensureCheck(store, index, check("a", "c", more));
    const { ModifyIndex, LastTransition: shown } = nodeChecks(store, "a")[0] as HealthCheck;
    return [ModifyIndex, shown];
  };
  expect(set(2, { LastTransition: 100 })).toEqual([2, 100]);
  expect(set(3, { LastTransition: 200 })).toEqual([2, 100]);
  expect(set(4, { LastTransition: 300, Output: "changed" })).toEqual([4, 100]);
  expect(set(5, { LastTransition: 400, Status: "critical" })).toEqual([5, 400]);
});

describe("nodes", () => {
  test("an unchanged node keeps its indexes, and an update keeps CreateIndex", () => {
    const store = new StateStore();
    expect(ensureNode(store, 5, node("a"))).toBeUndefined();
    ensureNode(store, 6, node("a"));
    expect(getNode(store, "A")).toMatchObject({ CreateIndex: 5, ModifyIndex: 5 });
    expect(store.maxIndex(nodesIndex)).toBe(5);
    ensureNode(store, 7, node("a", { Address: "10.0.0.2" }));
    expect(getNode(store, "a")).toMatchObject({ CreateIndex: 5, ModifyIndex: 7 });
  });

  test("a known id under a new name is a rename, which drops the old name's services and checks", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("old", { ID: idA }));
    ensureService(store, 2, "old", service("web"));
    ensureCheck(store, 3, check("old", "c"));
    expect(ensureNode(store, 4, node("new", { ID: idA }))).toBeUndefined();
    expect(getNode(store, "old")).toBeUndefined();
    expect(getNodeById(store, idA.toUpperCase())).toMatchObject({
      Node: "new",
      CreateIndex: 1,
      ModifyIndex: 4,
    });
    expect(
      services.scan(store).size + checks.scan(store).size + services.scanIndex(store, "byName").size,
    ).toBe(0);
  });

  test("the name of a healthy node with another id is rejected", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a", { ID: idA }));
    ensureCheck(store, 2, check("a", "serfHealth"));
    expect(ensureNode(store, 3, node("A", { ID: idB }))?.text).toBe(
      `Error while renaming Node ID: "${idB}": Node name A is reserved by node ${idA} with name a (10.0.0.1)`,
    );
    ensureCheck(store, 4, check("a", "serfHealth", { Status: "critical" }));
    expect(ensureNode(store, 5, node("A", { ID: idB }))).toBeUndefined();
    expect(getNodeById(store, idA)).toBeUndefined();
  });

  test("a node without an id may be given one", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a"));
    ensureCheck(store, 2, check("a", "serfHealth"));
    expect(ensureNode(store, 3, node("a", { ID: idA }))).toBeUndefined();
    expect(getNodeById(store, idA)).toMatchObject({ CreateIndex: 1, ModifyIndex: 3 });
  });
});

describe("services and checks", () => {
  test("need their node and their service", () => {
    const store = new StateStore();
    expect(ensureService(store, 1, "a", service("web"))?.text).toBe("Missing node registration");
    expect(ensureCheck(store, 1, check("a", "c"))?.text).toBe("Missing node registration");
    ensureNode(store, 2, node("a"));
    expect(ensureCheck(store, 3, check("a", "c", { ServiceID: "web" }))?.text).toBe(
      "Missing service registration",
    );
  });

  test("invalid weights fall back to 1", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a"));
    ensureService(store, 2, "a", service("web", { Weights: { Passing: 0, Warning: 1 } }));
    expect(getService(store, "a", "web")?.Weights).toEqual({ Passing: 1, Warning: 1 });
    ensureService(store, 3, "a", service("web"));
    expect(getService(store, "a", "web")?.ModifyIndex).toBe(2);
  });

  test("a check takes name and tags from its service and is critical by default", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a"));
    ensureService(store, 2, "a", service("w1", { Service: "web", Tags: ["x"] }));
    ensureCheck(store, 3, check("a", "c", { ServiceID: "w1", Status: "" }));
    expect(checks.get(store, "a\u0000c")).toMatchObject({
      ServiceName: "web",
      ServiceTags: ["x"],
      Status: "critical",
    });
  });

  test("removing the last instance sets the extinction index and drops the service's index", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a"));
    ensureService(store, 2, "a", service("web"));
    ensureService(store, 3, "a", service("web2", { Service: "web" }));
    deleteService(store, 4, "a", "web");
    expect(store.maxIndex(indexOfService("web"), extinctionIndex)).toBe(4);
    expect(store.maxIndex(extinctionIndex)).toBe(0);
    deleteNode(store, 5, "a");
    expect(store.maxIndex(indexOfService("web"))).toBe(0);
    expect(store.maxIndex(extinctionIndex)).toBe(5);
  });

  test("metadata has limits", () => {
    const store = new StateStore();
    ensureNode(store, 1, node("a"));
    const refusal = ensureService(store, 2, "a", service("web", { Meta: { "consul-x": "1" } }));
    expect(refusal?.text).toContain("Key prefix 'consul-' is reserved for internal use");
    expect(getService(store, "a", "web")).toBeUndefined();
  });
});

describe("registrations", () => {
  const cases: readonly [string, Partial<RegisterRequest>, string][] = [
    ["a check of another node", { Check: check("other", "c") }, 'check node "other" does not match node "a"'],
    [
      "a check of a missing service",
      { Check: check("a", "c", { ServiceID: "ghost" }) },
      'failed inserting check on node "a": Missing service registration',
    ],
  ];
  test.each(cases)("%s is refused and changes nothing", (_, more, text) => {
    const store = new StateStore();
    const request = RegisterRequest.make({ Node: "a", Address: "x", Service: service("web"), ...more });
    expect(register(store, 1, request)?.text).toBe(text);
    expect(nodeTable.scan(store).size + services.scan(store).size).toBe(0);
  });

  test("SkipNodeUpdate leaves a known node as it is", () => {
    const store = new StateStore();
    register(store, 1, RegisterRequest.make({ Node: "a", Address: "x" }));
    register(store, 2, RegisterRequest.make({ Node: "a", SkipNodeUpdate: true, Service: service("web") }));
    expect(getNode(store, "a")).toMatchObject({ Address: "x", ModifyIndex: 1 });
  });
});

/** A mutation, drawn from few names so that operations collide. */
type Change =
  | { readonly kind: "node"; readonly node: string; readonly address: string }
  | {
      readonly kind: "service";
      readonly node: string;
      readonly id: string;
      readonly name: string;
      readonly tag: string;
    }
  | {
      readonly kind: "check";
      readonly node: string;
      readonly id: string;
      readonly of: string;
      readonly status: string;
    }
  | { readonly kind: "drop"; readonly node: string; readonly service: string; readonly check: string };

const nodes = fc.constantFrom("n1", "n2", "N2");
const ids = fc.constantFrom("s1", "s2");
const change: fc.Arbitrary<Change> = fc.oneof(
  fc.record({ kind: fc.constant("node" as const), node: nodes, address: fc.constantFrom("1", "2") }),
  fc.record({
    kind: fc.constant("service" as const),
    node: nodes,
    id: ids,
    name: fc.constantFrom("web", "db"),
    tag: fc.constantFrom("", "x", "y"),
  }),
  fc.record({
    kind: fc.constant("check" as const),
    node: nodes,
    id: fc.constantFrom("c1", "c2"),
    of: fc.constantFrom("", "s1", "s2"),
    status: fc.constantFrom("passing", "warning", "critical"),
  }),
  fc.record({
    kind: fc.constant("drop" as const),
    node: nodes,
    service: fc.constantFrom("", "s1", "s2"),
    check: fc.constantFrom("", "c1", "c2"),
  }),
);

function apply(store: StateStore, index: number, one: Change): void {
  switch (one.kind) {
    case "node":
      ensureNode(store, index, node(one.node, { Address: one.address }));
      break;
    case "service":
      ensureService(
        store,
        index,
        one.node,
        service(one.id, { Service: one.name, Tags: one.tag === "" ? null : [one.tag] }),
      );
      break;
    case "check":
      ensureCheck(store, index, check(one.node, one.id, { ServiceID: one.of, Status: one.status }));
      break;
    case "drop":
      if (one.service !== "") deleteService(store, index, one.node, one.service);
      else if (one.check !== "") deleteCheck(store, index, one.node, one.check);
      else deleteNode(store, index, one.node);
      break;
  }
  store.commit();
}

const query = { service: "web", connect: false, tags: undefined };
/** Every watched read, with its result and query index. */
const reads: Readonly<
  Record<string, (store: StateStore, watch: WatchSet) => { value: unknown; index: number }>
> = {
  nodes: (store, watch) => ({
    value: listNodes(store.recording(watch), null),
    index: store.maxIndex(nodesIndex),
  }),
  services: (store, watch) => ({
    value: Object.entries(completeWork(collectServices(store.recording(watch), null)))
      .map(([name, tags]) => `${name} ${[...tags].sort().join()}`)
      .sort(),
    index: store.maxIndex(servicesIndex),
  }),
  service: (store, watch) => {
    const found = findInstances(store.recording(watch), { ...query, health: false });
    return { value: found, index: instancesIndex(store, found, { ...query, health: false }) };
  },
  health: (store, watch) => {
    const value = checkServiceNodes(store.recording(watch), query);
    const rows = value.flatMap(({ Service: row }) => (row === null ? [] : [{ row }]));
    return { value, index: instancesIndex(store, rows, { ...query, health: true }) };
  },
  node: (store, watch) => ({
    value: completeWork(nodeServices(store.recording(watch), "n1")),
    index: store.maxIndex(nodesIndex, servicesIndex),
  }),
  "node checks": (store, watch) => ({
    value: nodeChecks(store.recording(watch), "n1"),
    index: store.maxIndex(checksIndex),
  }),
  "service checks": (store, watch) => ({
    value: completeWork(serviceChecks(store.recording(watch), { service: "web", meta: null })),
    index: store.maxIndex(checksIndex),
  }),
  critical: (store, watch) => ({
    value: completeWork(checksInState(store.recording(watch), { state: "critical", meta: null })),
    index: store.maxIndex(checksIndex),
  }),
};

describe("watches", () => {
  test.each(Object.keys(reads))(
    "a read of %s wakes exactly when its result changes, with a higher index",
    async (name) => {
      const read = reads[name];
      if (read === undefined) throw new Error("the read exists");
      await fc.assert(
        fc.property(fc.array(change, { minLength: 1, maxLength: 40 }), (changes) => {
          const store = new StateStore();
          changes.forEach((one, at) => {
            const watch = new WatchSet();
            const before = read(store, watch);
            const shown = JSON.stringify(before.value);
            let woken = false;
            using _ = store.watches.watch(watch, () => (woken = true));
            apply(store, at + 1, one);
            const after = read(store, new WatchSet());
            const changed = JSON.stringify(after.value) !== shown;
            expect({ woken, one }).toEqual({ woken: changed, one });
            if (changed) expect(after.index).toBe(at + 1);
            expect(after.index).toBeGreaterThanOrEqual(before.index);
          });
        }),
        { numRuns: 37 },
      );
    },
  );

  test("the tables agree with each other after any history", async () => {
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 60 }), (changes) => {
        const store = new StateStore();
        changes.forEach((one, at) => apply(store, at + 1, one));
        const byName = services.scanIndex(store, "byName");
        expect(byName.size).toBe(services.scan(store).size);
        for (const [key, { node: owner, row }] of services.scan(store).entries()) {
          expect(byName.has(`${row.Service}\u0000${key}`)).toBe(true);
          expect(nodeTable.has(store, owner)).toBe(true);
        }
        for (const [key, row] of checks.scan(store).entries()) {
          const owner = key.split("\u0000")[0] ?? "";
          expect(nodeTable.has(store, owner)).toBe(true);
          if (row.ServiceID !== "") expect(services.has(store, `${owner}\u0000${row.ServiceID}`)).toBe(true);
        }
      }),
      { numRuns: 37 },
    );
  });
});
