import { expect, test } from "bun:test";
import { peeringState } from "../../../domain/peering-state.ts";
import { getPeering, terminatePeering, writePeering } from "../../../state/peering/peerings.ts";
import { StateStore } from "../../../state/store/store.ts";
import { ServerAddresses } from "../../../wire/peering/stream.ts";
import { Peering } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { readServerAddresses } from "./address-update.ts";

test("new addresses do not undo a termination that is ahead in the log", () => {
  const store = new StateStore();
  const peering = Peering.make({
    ID: "id",
    Name: "east",
    State: peeringState.establishing,
    PeerServerAddresses: ["10.0.0.1:1"],
  });
  writePeering(store, 1, { Peering: peering, SecretsRequest: null, Meta: null });
  const Addresses = ["10.0.0.2:1"];
  const changed = readServerAddresses(peering, structMessage(ServerAddresses).encode({ Addresses }));
  terminatePeering(store, 2, peering.ID);
  writePeering(store, 3, { Peering: changed ?? null, SecretsRequest: null, Meta: null });
  expect(getPeering(store, "east").value).toMatchObject({
    State: peeringState.terminated,
    PeerServerAddresses: Addresses,
  });
});
