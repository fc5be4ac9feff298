/** The state machine gives Consul's state for Consul's log, and the former state for logs of data format 1. */
import { describe, expect, test } from "bun:test";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { checksInState } from "../state/catalog/health.ts";
import { hasLegacyRules } from "../state/cluster/legacy-rules.ts";
import { StateStore } from "../state/store/store.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { DeregisterRequest, HealthCheck, Node, RegisterRequest } from "../wire/structs/catalog.ts";
import { emptyEntry } from "../wire/structs/config/entry.ts";
import { ConfigEntryRequest } from "../wire/structs/config/requests.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../wire/txn/structs.ts";
import type { ByteString } from "../lib/bytes/byte-string.ts";
import { deregisterCommand, registerCommand } from "./catalog/catalog-commands.ts";
import { readConfigEntries } from "../state/mesh/config-entries.ts";
import { encodeCommand } from "./propose.ts";
import { txnCommand } from "./txn/commands.ts";
import { getCheck, getNode, getService, nodes, services, checks } from "../state/catalog/tables.ts";
import { kvs } from "../state/kv/tables.ts";
import { stateMachine } from "./state-machine.ts";
import { Refusal } from "../state/store/refusal.ts";
import { completeWork } from "../lib/async/sliced-work.ts";
import { completeCommand } from "../ports/consensus.ts";
import { checkServiceNodes } from "../state/catalog/testing/reads.ts";

function machine() {
  const store = new StateStore();
  const fsm = stateMachine(store);
  let index = 0;
  const apply = (bytes: Uint8Array): unknown => completeCommand(fsm.apply((index += 1), bytes));
  const request = (more: Partial<RegisterRequest>): RegisterRequest =>
    RegisterRequest.make({ Node: "n1", Address: "10.0.0.1", ...more });
  return {
    store,
    fsm,
    register: (more: Partial<RegisterRequest>) => apply(encodeCommand(registerCommand, request(more))),
    /** `RegisterRequest` omits an empty `PeerName`, as the logs of data format 1 do. */
    registerLegacy: (more: Partial<RegisterRequest>) =>
      apply(encodeCommand({ type: 0, codec: RegisterRequest }, request(more))),
    deregister: (more: Partial<DeregisterRequest>) =>
      apply(encodeCommand(deregisterCommand, DeregisterRequest.make({ Node: "n1", ...more }))),
    txn: (...ops: Partial<TxnOp>[]) =>
      apply(encodeCommand(txnCommand, TxnRequest.make({ Ops: ops.map((op) => TxnOp.make(op)) }))),
    writeNameless: () => {
      const body = { Op: "upsert", Datacenter: "", Token: "", Entry: emptyEntry("ingress-gateway", "") };
      return apply(encodeCommand({ type: 22, codec: ConfigEntryRequest }, body));
    },
    ids: () =>
      services
        .all(store)
        .map(({ row }) => row)
        .map(({ ID }) => ID),
  };
}

const service = (ID: string, more: Partial<NodeService> = {}): NodeService =>
  NodeService.make({ ID, Service: "web", ...more });
const check = (CheckID: string, more: Partial<HealthCheck> = {}): HealthCheck =>
  HealthCheck.make({ Node: "n1", CheckID, Status: "passing", ...more });
const versioned = service("gw", { Kind: "mesh-gateway", Meta: { "consul-version": "1" } });
const kvSet = { KV: TxnKVOp.make({ Verb: "set", DirEnt: DirEntry.make({ Key: "k" as ByteString }) }) };
const orphanCas = { Check: { Verb: "cas", Check: check("c", { ServiceID: "missing" }) } };

describe("as in Consul", () => {
  test.each([
    [{ Checks: [check("")] }, "object is missing a value for this index"],
    [{ Checks: [null] }, "Checks must not contain null"],
    [{ Service: versioned }, "Key prefix 'consul-' is reserved"],
  ])("a registration with %j is refused whole", (request, text) => {
    const { store, register } = machine();
    expect((register(request) as Refusal).text).toContain(text);
    expect(nodes.scan(store).size).toBe(0);
  });

  test("a config entry needs a name, and a check in a transaction an id", () => {
    const { register, txn, writeNameless } = machine();
    register({});
    expect(writeNameless()).toEqual(
      new Refusal("failed inserting config entry: object missing primary index"),
    );
    expect(txn({ Check: { Verb: "set", Check: check("") } })).toMatchObject({ Errors: [{ OpIndex: 0 }] });
  });

  test.each([
    ["a", "A"],
    ["Ab", "aB"],
    ["i", "İ"],
    ["ασ", "ΑΣ"],
  ])("the id %s is replaced and removed as %s", (first, second) => {
    const { store, register, deregister, txn, ids } = machine();
    register({ Service: service(first), Checks: [check(first, { ServiceID: first })] });
    register({
      Service: service(second),
      Checks: [check("other", { ServiceID: first }), check(second, { ServiceID: second })],
    });
    expect(ids()).toEqual([second]);
    expect(getService(store, "n1", first)).toMatchObject({ CreateIndex: 1, ModifyIndex: 2 });
    const [instance] = checkServiceNodes(store, {
      service: "web",
      connect: false,
      tags: undefined,
    });
    expect(instance?.Checks?.map(({ CheckID }) => CheckID).toSorted()).toEqual(["other", second].toSorted());
    // Consul fails to remove a service while one of its checks spells the id in a different case.
    expect(deregister({ ServiceID: first })).toEqual(new Refusal("Missing service registration"));
    expect(txn({ Service: { Verb: "delete", Node: "n1", Service: service(first) } })).toMatchObject({
      Results: null,
    });
    deregister({ CheckID: "OTHER" });
    deregister({ ServiceID: first });
    expect([ids(), checks.scan(store).size, checks.scanIndex(store, "byService").size]).toEqual([[], 0, 0]);
  });

  test("row order and check state lookups ignore case", () => {
    const { store, register, ids } = machine();
    for (const id of ["c", "B", "a"]) {
      register({ Service: service(id), Checks: [check("c", { Status: "Passing" })] });
    }
    expect(ids()).toEqual(["a", "B", "c"]);
    expect(completeWork(checksInState(store, { state: "passing", meta: null }))).toHaveLength(1);
  });

  test("a node keeps its spelling until something else changes", () => {
    const { store, register } = machine();
    register({});
    register({ Node: "N1" });
    expect(getNode(store, "n1")).toMatchObject({ Node: "n1", ModifyIndex: 1 });
    register({ Node: "N1", Address: "10.0.0.2" });
    expect(getNode(store, "n1")).toMatchObject({ Node: "N1", CreateIndex: 1, ModifyIndex: 3 });
  });

  test("a node name containing NUL does not collide with another node's services", () => {
    const { register, deregister, ids } = machine();
    register({});
    register({ Node: "n1\u0000x", Service: service("a") });
    register({ Service: service("x\u0000a") });
    deregister({});
    expect(ids()).toEqual(["a"]);
  });

  test("a cas whose write is refused does not fail its transaction, but a stale index does", () => {
    const { store, register, txn } = machine();
    register({ Checks: [check("serfHealth")], ID: "aaaaaaaa-0000-4000-8000-000000000000" });
    const stale = { Check: { Verb: "cas", Check: check("c", { ModifyIndex: 9 }) } };
    expect(txn(kvSet, stale)).toMatchObject({ Errors: [{ OpIndex: 1 }] });
    const clash = Node.make({ Node: "n1", ID: "bbbbbbbb-0000-4000-8000-000000000000", ModifyIndex: 1 });
    expect(txn(kvSet, orphanCas, { Node: { Verb: "cas", Node: clash } })).toMatchObject({ Errors: null });
    expect([kvs.scan(store).size, getCheck(store, "n1", "c"), getNode(store, "n1")?.ModifyIndex]).toEqual([
      1,
      undefined,
      1,
    ]);
  });

  test("a write that changes only uncompared fields is dropped", () => {
    const { store, register } = machine();
    register({ Service: service("a"), Checks: [check("c")] });
    register({ Service: service("a", { SocketPath: "/s" }), Checks: [check("c", { Interval: "1s" })] });
    expect([getService(store, "n1", "a")?.ModifyIndex, getCheck(store, "n1", "c")?.ModifyIndex]).toEqual([
      1, 1,
    ]);
  });
});

describe("a log of data format 1", () => {
  function replayed() {
    const old = machine();
    old.registerLegacy({ Service: service("a"), Checks: [check(""), null, check("ca", { ServiceID: "a" })] });
    old.registerLegacy({ Service: service("A"), Checks: [check("cA", { ServiceID: "A" })] });
    old.registerLegacy({ Service: versioned });
    old.deregister({ ServiceID: "GW" });
    old.writeNameless();
    old.txn(kvSet, orphanCas);
    return old;
  }

  test("replays to its original state, and so does its snapshot", () => {
    const [old, restored] = [replayed(), machine()];
    restored.fsm.restore(joinBytes([...old.fsm.snapshot()]));
    for (const { store, ids } of [old, restored]) {
      expect(ids()).toEqual(["a", "A", "gw"]);
      expect(checks.all(store).map(({ CheckID }) => CheckID)).toEqual(["", "ca", "cA"]);
      expect([readConfigEntries(store, "").length, kvs.scan(store).size, hasLegacyRules(store)]).toEqual([
        1,
        0,
        true,
      ]);
    }
  });

  test("its rows survive under the current rules and can be removed individually", () => {
    const [old, restored] = [replayed(), machine()];
    old.register({});
    restored.fsm.restore(joinBytes([...old.fsm.snapshot()]));
    expect([hasLegacyRules(restored.store), restored.ids()]).toEqual([false, ["a", "A", "gw"]]);
    restored.deregister({ ServiceID: "A" });
    expect(restored.ids()).toEqual(["a", "gw"]);
    expect(checks.all(restored.store).map(({ CheckID }) => CheckID)).toEqual(["", "ca"]);
  });
});
