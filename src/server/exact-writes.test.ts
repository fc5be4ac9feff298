import { expect, test } from "bun:test";
import { registerCommand } from "../fsm/catalog/catalog-commands.ts";
import { propose } from "../fsm/propose.ts";
import { txnOps } from "../http/txn/txn-ops.ts";
import { StateStore } from "../state/store/store.ts";
import type { JsonValue } from "../wire/schema/codec.ts";
import { DeregisterRequest, RegisterRequest } from "../wire/structs/catalog.ts";
import { TxnRequest } from "../wire/txn/structs.ts";
import { proposeDeregistration, storeUncompared, withExactWrites } from "./exact-writes.ts";
import { InstantConsensus } from "./testing/kit.ts";
import { getCheck, getService } from "../state/catalog/tables.ts";
import { kvs } from "../state/kv/tables.ts";
import { stateMachine } from "../fsm/state-machine.ts";
import { proposeRaw } from "../fsm/testing/propose-raw.ts";
import { txnCommand } from "../fsm/txn/commands.ts";

async function leader() {
  const store = new StateStore();
  const server = {
    store,
    consensus: new InstantConsensus(stateMachine(store)),
  };
  const register = async (SocketPath: string, Interval: string): Promise<void> => {
    const json = {
      Node: "n",
      Service: { ID: "s", Service: "s", SocketPath },
      Checks: [{ Node: "n", CheckID: "c", Interval }],
    };
    const request = RegisterRequest.fromJson(json, "", "input");
    await propose(server.consensus, registerCommand, request);
    await storeUncompared({ server, scope: server.store }, request);
  };
  await register("/old", "1s");
  const txn = (...ops: JsonValue[]) =>
    withExactWrites(
      store,
      TxnRequest.make({ Ops: txnOps(ops, { datacenter: "dc1", kvValueBytesMax: 9 }) }),
      (steps) => proposeRaw(server.consensus, txnCommand, steps),
    );
  return { server, store, register, txn };
}

const kvSet = { KV: { Verb: "set", Key: "k" } };

test("a registration that changes only uncompared fields takes effect", async () => {
  const { store, register } = await leader();
  await register("/new", "2s");
  expect(getService(store, "n", "s")).toMatchObject({ SocketPath: "/new", EnableTagOverride: false });
  expect(getCheck(store, "n", "c")).toMatchObject({ Interval: "2s", Notes: "" });
});

test("a transaction that changes only uncompared fields takes effect, with one result per operation", async () => {
  const { txn } = await leader();
  const { Results } = await txn(
    { Service: { Verb: "set", Node: "n", Service: { Service: "s", ID: "s", SocketPath: "/new" } } },
    kvSet,
    { Node: { Verb: "delete", Node: { Node: "other" } } },
    { Node: { Verb: "cas", Node: { Node: "m" } } },
    { Check: { Verb: "set", Check: { Node: "n", CheckID: "c", Interval: "2s" } } },
  );
  expect(Results).toMatchObject([
    { Service: { SocketPath: "/new", EnableTagOverride: false } },
    { KV: { Key: "k" } },
    { Node: { Node: "m" } },
    { Check: { Interval: "2s", Notes: "" } },
  ]);
});

test("a cas whose write is refused fails its transaction, at its own position", async () => {
  const { store, txn } = await leader();
  const { Errors } = await txn({ Node: { Verb: "cas", Node: { Node: "m" } } }, kvSet, {
    Check: { Verb: "cas", Check: { Node: "n", CheckID: "d", ServiceID: "missing" } },
  });
  expect([Errors, kvs.scan(store).size]).toEqual([[{ OpIndex: 2, What: "Missing service registration" }], 0]);
});

test("a service is deregistered even if a check spells its ID differently", async () => {
  const { server, store, txn } = await leader();
  await txn({ Check: { Verb: "set", Check: { Node: "n", CheckID: "d", ServiceID: "S" } } });
  expect(
    await proposeDeregistration(
      { server, scope: server.store },
      DeregisterRequest.make({ Node: "n", ServiceID: "S" }),
    ),
  ).toBeUndefined();
  expect([getService(store, "n", "s"), getCheck(store, "n", "d")]).toEqual([undefined, undefined]);
});

test("a transaction writes all fields of services and checks", async () => {
  const { store, txn } = await leader();
  const Service = {
    ID: "t",
    Service: "t",
    SocketPath: "/s",
    TaggedAddresses: { wan: { Address: "192.0.2.1", Port: 1 } },
    Locality: { Region: "r" },
    Connect: { Native: true },
    Proxy: {
      Mode: "transparent",
      Config: { a: "b" },
      TransparentProxy: { OutboundListenerPort: 2 },
      Upstreams: [{ DestinationName: "u" }],
    },
  };
  const Check = {
    Node: "n",
    CheckID: "d",
    Type: "udp",
    Interval: "1s",
    Definition: { UDP: "a:1", H2PING: "a:2" },
  };
  await txn({ Service: { Verb: "set", Node: "n", Service } }, { Check: { Verb: "set", Check } });
  expect(getService(store, "n", "t")).toMatchObject(Service);
  expect(getCheck(store, "n", "d")).toMatchObject(Check);
});
