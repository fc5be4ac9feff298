import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { getPeering, getPeeringSecrets, getTrustBundle, isSecretFree } from "../../state/peering/peerings.ts";
import { StateStore } from "../../state/store/store.ts";
import { Peering, PeeringTrustBundle, PeeringWriteRequest } from "../../wire/peering/structs.ts";
import { Fsm } from "../fsm.ts";
import { peeringWrite, trustBundleWrite } from "./peering-commands.ts";
import { stateMachine } from "../state-machine.ts";

const open = (store: StateStore): Fsm => stateMachine(store);
const written = (fsm: Fsm): Buffer => Buffer.concat([...fsm.snapshot()]);

test("peerings, trust bundles and secrets round-trip through a snapshot as protobuf messages", () => {
  const store = new StateStore();
  const peering = Peering.make({ ID: "id", Name: "East", Meta: { team: "a" } });
  const GenerateToken = { EstablishmentSecret: "secret" };
  const SecretsRequest = {
    PeerID: "id",
    GenerateToken,
    ExchangeSecret: null,
    PromotePending: null,
    Establish: null,
  };
  completeWork(peeringWrite.apply(store, 3, PeeringWriteRequest.make({ Peering: peering, SecretsRequest })));
  const bundle = PeeringTrustBundle.make({ PeerName: "East", TrustDomain: "x.consul", RootPEMs: ["pem"] });
  completeWork(trustBundleWrite.apply(store, 4, { PeeringTrustBundle: bundle }));
  const taken = written(open(store));
  // Type 40, then MessagePack's raw form of 14 bytes: PeerID, and Establishment with its SecretID.
  expect(taken.includes(Buffer.from(`\x28\xae\x0a\x02id\x12\x08\x0a\x06secret`, "latin1"))).toBe(true);

  const again = new StateStore();
  const fsm = open(again);
  fsm.restore(Uint8Array.from(taken));
  expect(getPeering(again, "east")).toEqual(getPeering(store, "east"));
  expect(getTrustBundle(again, "east")).toEqual(getTrustBundle(store, "east"));
  expect(getPeeringSecrets(again, "id")).toEqual(getPeeringSecrets(store, "id"));
  expect(isSecretFree(again, "secret")).toBe(false);
  expect(written(fsm)).toEqual(taken);
});
