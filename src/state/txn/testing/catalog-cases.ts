/** Seeded transactions on nodes, services and checks, with their responses and the bytes that they store. */
import { completeWork, isSliced } from "../../../lib/async/sliced-work.ts";
import type { Draw, Recorder } from "../../../lib/testing/recorded.ts";
import { sortedFields } from "../../../lib/testing/sorted-fields.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { HealthCheck, Node } from "../../../wire/structs/catalog.ts";
import { TxnOp } from "../../../wire/txn/structs.ts";
import { getCheck, getNode, getService } from "../../catalog/tables.ts";
import { setLegacyRules } from "../../cluster/legacy-rules.ts";
import { StateStore } from "../../store/store.ts";
import { txnApply, txnRead } from "../../testing/at-once.ts";

const nodeIds = ["aaaaaaaa-1111-4111-8111-111111111111", "bbbbbbbb-2222-4222-8222-222222222222"] as const;

function randomOp(draw: Draw, store: StateStore): TxnOp {
  const { oneOf, mostly } = draw;
  const Verb = mostly(oneOf(["set", "set", "set", "cas", "cas", "get"]), ["delete", "delete-cas"]);
  const verb = draw.chance(1, 8)
    ? oneOf(["delete-cas", "delete-cas", "delete", "", "GET", "constructor"])
    : Verb;
  const node = mostly(oneOf(["n1", "n1", "n2"]), ["N1", "", 'n"\n']);
  const PeerName = draw.chance(1, 16) ? "east" : "";
  const scope = store.peer(PeerName);
  const expecting = (row: { readonly ModifyIndex: number } | undefined): { ModifyIndex: number } => ({
    ModifyIndex: draw.chance(3, 4) ? (row?.ModifyIndex ?? 0) : oneOf([0, 1, 99]),
  });

  const kind = oneOf(["node", "service", "check"]);
  if (kind === "node") {
    const ID = mostly(oneOf(["", ...nodeIds]), [nodeIds[0].toUpperCase(), "aaaaaaaa", "zz", "abc"]);
    const fields = { ID, Node: node, Address: oneOf(["10.0.0.1", "10.0.0.2"]), PeerName };
    return TxnOp.make({
      Node: { Verb: verb, Node: Node.make({ ...fields, ...expecting(getNode(scope, node)) }) },
    });
  }

  if (kind === "service") {
    const ID = mostly("web", ["WEB", "db", "", "é\t"]);
    const fields = {
      ID,
      Service: "web",
      Port: oneOf([80, 81]),
      Meta: mostly({}, [{ "consul-x": "" }]),
      PeerName,
    };
    const Service = NodeService.make({ ...fields, ...expecting(getService(scope, node, ID)) });
    return TxnOp.make({ Service: { Verb: verb, Node: node, Service } });
  }

  const CheckID = mostly(oneOf(["serfHealth", "ping"]), ["PING", "", "é\t"]);
  const Check = HealthCheck.make({
    Node: node,
    CheckID,
    ServiceID: oneOf(["", "", "web", "db"]),
    Status: oneOf(["passing", "passing", "critical", ""]),
    PeerName,
    ...expecting(getCheck(scope, node, CheckID)),
  });
  return TxnOp.make({ Check: { Verb: verb, Check } });
}

/** `storedBytes` encodes the state, which this layer cannot do. */
export function runCatalogCase(
  draw: Draw,
  record: Recorder,
  storedBytes: (store: StateStore) => unknown,
): void {
  const store = new StateStore();
  const isLegacy = draw.chance(1, 4);
  setLegacyRules(store, isLegacy);
  store.commit();
  record("legacy rules", isLegacy);

  for (let index = 1; index <= 30; index += 1) {
    const ops = Array.from({ length: draw.oneOf([1, 1, 1, 2, 4]) }, () => randomOp(draw, store));
    const isRead = draw.chance(1, 16);
    record(isRead ? "read" : "write", index, sortedFields(ops));

    const { Results, Errors } = isRead ? txnRead(store, ops) : txnApply(store, index, ops);
    const settling = store.settle();
    if (isSliced(settling)) completeWork(settling);
    store.commit();

    for (const { OpIndex, What } of Errors ?? []) record(summary(What), OpIndex, What);
    record(Errors === null ? "committed" : "rolled back", sortedFields(Results));
    if (index % 10 === 0) record("stored", storedBytes(store));
  }
}

/** Drops the names from a message. */
function summary(message: string): string {
  return message.replace(/"(?:[^"\\]|\\.)*"/gu, "_").replace(/(?<=Meta|Node ID|by ID failed).*/su, "");
}
