import { expect, test } from "bun:test";
import { completeWork } from "../../../lib/async/sliced-work.ts";
import { StateStore } from "../../../state/store/store.ts";
import { txnApply } from "../../../state/testing/at-once.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { HealthCheck, Node } from "../../../wire/structs/catalog.ts";
import type { TxnOp } from "../../../wire/txn/structs.ts";
import type { ImportedInstance } from "./instances.ts";
import { planImport, type Wanted } from "./plan.ts";
import { listInstances } from "../../../state/catalog/testing/instances.ts";

const PeerName = "west";

/** Parses `web@n1` (service and node) or `web@n1#a` (with a node ID). */
function instance(text: string, status = "passing"): ImportedInstance {
  const [name = "", location = ""] = text.split("@");
  const [Name = "", ID = ""] = location.split("#");
  const node = Node.make({ Node: Name, ID, Address: "10.0.0.1", PeerName });
  const service = NodeService.make({
    ID: name,
    Service: name,
    PeerName,
    Weights: { Passing: 1, Warning: 1 },
  });
  const checked = { Node: Name, ServiceID: name, ServiceName: name, PeerName };
  return {
    node,
    service,
    checks: [HealthCheck.make({ ...checked, CheckID: `${name}-check`, Status: status })],
  };
}

/** The imported instances of services, by name. */
const wanted = (services: Readonly<Record<string, readonly (string | ImportedInstance)[]>>): Wanted =>
  new Map(
    Object.entries(services).map(([name, instances]) => [
      name,
      instances.map((one) => (typeof one === "string" ? instance(one) : one)),
    ]),
  );

class World {
  readonly store = new StateStore();
  #index = 1;

  /** Applies a plan and returns a summary of its operations. */
  put(given: Wanted): readonly string[] {
    const ops = completeWork(planImport(this.store.peer(PeerName), given, 5_000));
    this.#index += 1;
    expect(txnApply(this.store, this.#index, ops).Errors).toBeNull();
    this.store.commit();
    // Importing the same data again is a no-op.
    expect(completeWork(planImport(this.store.peer(PeerName), given, 6_000))).toEqual([]);
    return ops.map(describeOp);
  }

  /** All instances, in the format of `instance`. */
  get all(): readonly string[] {
    const found = listInstances(this.store.peer(PeerName));
    return found.map(({ node, row }) => `${row.ID}@${node.Node}${node.ID === "" ? "" : `#${node.ID}`}`);
  }
}

function describeOp({ Node: node, Service, Check }: TxnOp): string {
  if (node !== null) return `${node.Verb} ${node.Node.Node}`;
  if (Service !== null) return `${Service.Verb} ${Service.Service.ID}@${Service.Node}`;
  return `${Check?.Verb} ${Check?.Check.CheckID}@${Check?.Check.Node}`;
}

test("only what changed is written", () => {
  const world = new World();
  expect(world.put(wanted({ web: ["web@n1", "web@n2"] }))).toEqual([
    "set n1",
    "set n2",
    "set web@n1",
    "set web@n2",
    "set web-check@n1",
    "set web-check@n2",
  ]);
  const unhealthy = instance("web@n2", "critical");
  expect(world.put(wanted({ web: ["web@n1", unhealthy] }))).toEqual(["set web-check@n2"]);
  expect(world.put(wanted({ web: ["web@n1", { ...unhealthy, checks: [] }] }))).toEqual([
    "delete web-check@n2",
  ]);
  expect(world.put(wanted({ db: ["db@N2"] }))).toEqual(["set db@N2", "set db-check@N2"]);
  expect(world.put(wanted({ db: ["DB@n2"] }))).toEqual(["set DB@n2", "set DB-check@n2"]);
});

test("a node is removed with its last service only", () => {
  const world = new World();
  world.put(wanted({ web: ["web@n1", "web@n2"], db: ["db@n2"] }));
  expect(world.put(wanted({ web: [] }))).toEqual(["delete n1", "delete web@n2"]);
  expect(world.put(wanted({ db: [], cache: ["cache@n2"] }))).toEqual([
    "set cache@n2",
    "set cache-check@n2",
    "delete db@n2",
  ]);
  expect(world.put(wanted({ cache: [], unknown: [] }))).toEqual(["delete n2"]);
  expect(world.all).toEqual([]);
});

test("nodes that swap IDs keep their services", () => {
  const world = new World();
  const [a, b] = ["a", "b"].map((digit) => `${digit.repeat(8)}-0000-4000-8000-000000000000`);
  world.put(wanted({ web: [`web@n1#${a}`, `web@n2#${b}`] }));
  const swapped = [`web@n1#${b}`, `web@n2#${a}`];
  world.put(wanted({ web: swapped }));
  expect(world.all).toEqual(swapped);
  world.put(wanted({ web: [`web@n3#${a}`] }));
  expect(world.all).toEqual([`web@n3#${a}`]);
});
