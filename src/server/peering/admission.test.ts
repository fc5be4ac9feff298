import { expect, test } from "bun:test";
import { peeringState } from "../../domain/peering-state.ts";
import { peeringSecrets, peerings } from "../../state/peering/peerings.ts";
import { StateStore } from "../../state/store/store.ts";
import { Peering, PeeringSecrets } from "../../wire/peering/structs.ts";
import { admit } from "./admission.ts";

const ID = "11111111-0000-4000-8000-000000000001";
const store = new StateStore();
const add = (peering: Partial<Peering>, Stream: PeeringSecrets["Stream"] = null): void => {
  peerings.put(store, 0, Peering.make(peering));
  if (Stream !== null) {
    peeringSecrets.put(store, 0, PeeringSecrets.make({ PeerID: peering.ID ?? "", Stream }));
  }
};
const secrets = { ActiveSecretID: "active", PendingSecretID: "pending" };
add({ ID, Name: "west" }, secrets);
add({ ID: "deleting", Name: "a", State: peeringState.deleting, DeletedAt: 1 });
add({ ID: "terminated", Name: "b", State: peeringState.terminated });
add({ ID: "wrong-end", Name: "c", PeerID: "x" }, secrets);
add({ ID: "no-secrets", Name: "d" });
add({ ID: "unused", Name: "e" }, { ActiveSecretID: "", PendingSecretID: "" });

const openWith = (PeerID: string, StreamSecretID: string): ReturnType<typeof admit> =>
  admit(store, { PeerID, StreamSecretID, Remote: null, Dialer: null });

test("a valid secret is admitted, and a pending one replaces the active one", () => {
  expect(openWith(ID, "active")).toMatchObject({ kind: "admitted", peering: { Name: "west" }, promoted: "" });
  expect(openWith(ID, "pending")).toMatchObject({ kind: "admitted", promoted: "pending" });
});

test.each([
  ["", "active", "must specify a PeerID"],
  ["other", "active", "unknown PeerID: other"],
  [ID, "", "invalid peering stream secret"],
  [ID, "activf", "invalid peering stream secret"],
  ["unused", "", "invalid peering stream secret"],
  ["no-secrets", "active", "must be re-established"],
  ["wrong-end", "active", "the wrong end of peering"],
  ["terminated", "active", "marked as deleted"],
])("a stream for %p with the secret %p is refused", (id, secret, text) => {
  const refused = openWith(id, secret);
  expect(refused).toMatchObject({ kind: "refused", shouldNotifyPeer: false });
  expect(refused.kind === "refused" && refused.error.message).toContain(text);
});

test("a peer that dials a deleted peering is notified", () => {
  expect(openWith("deleting", "active")).toMatchObject({ kind: "refused", shouldNotifyPeer: true });
  expect(admit(store, null)).toMatchObject({ kind: "refused" });
});
