/** Test fixture: an in-memory cluster for peering tests. */
import { deregisterCommand, registerCommand } from "../../../fsm/catalog/catalog-commands.ts";
import { proposeCa } from "../../../fsm/mesh/ca-commands.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { peeringWrite, trustBundleWrite } from "../../../fsm/peering/peering-commands.ts";
import { propose } from "../../../fsm/propose.ts";
import { peeringState } from "../../../domain/peering-state.ts";
import { must } from "../../../lib/assert.ts";
import { getPeering } from "../../../state/peering/peerings.ts";
import { StateStore } from "../../../state/store/store.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { Peering, PeeringTrustBundle, PeeringWriteRequest } from "../../../wire/peering/structs.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { DeregisterRequest, RegisterRequest } from "../../../wire/structs/catalog.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { CaConfiguration, CaRoot } from "../../../wire/structs/connect-ca.ts";
import { InstantConsensus } from "../../testing/kit.ts";
import { readCaRoots } from "../../../state/mesh/ca.ts";
import { Refusal } from "../../../state/store/refusal.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

/** A single-server cluster. Rejected writes fail the test. */
export class TestCluster {
  readonly store = new StateStore();
  readonly consensus = new InstantConsensus(stateMachine(this.store));

  /** `clusterId` determines the trust domain; "" leaves the CA unconfigured. */
  static async open(clusterId = "11111111-2222-4333-8444-555555555555"): Promise<TestCluster> {
    const cluster = new TestCluster();
    const Config = CaConfiguration.make({ ClusterID: clusterId });
    if (clusterId !== "") await proposeCa(cluster.consensus, { Op: "set-config", Config });
    return cluster;
  }

  /** Replaces the CA roots. */
  async trust(...pems: readonly string[]): Promise<void> {
    const Roots = pems.map((RootCert, at) => CaRoot.make({ ID: `root-${at}`, RootCert, Active: at === 0 }));
    const Index = readCaRoots(this.store).index;
    if ((await proposeCa(this.consensus, { Op: "set-roots", Index, Roots })) !== true) {
      throw new Error("the roots were refused");
    }
  }

  async write(json: JsonObject): Promise<void> {
    const Entry = entryFromJson(json);
    await proposeConfigEntry(this.consensus, { Datacenter: "dc1", Entry, Op: "upsert", Token: "" });
  }

  async register(request: Partial<RegisterRequest>): Promise<void> {
    const body = RegisterRequest.make({ Node: "n1", Address: "10.0.0.1", ...request });
    noRefusal(await propose(this.consensus, registerCommand, body));
  }

  async deregister(request: Partial<DeregisterRequest>): Promise<void> {
    await propose(this.consensus, deregisterCommand, DeregisterRequest.make(request));
  }

  /** Registers an instance whose ID is the service name. */
  serve(Service: string, more: Partial<NodeService> = {}): Promise<void> {
    return this.serveOn({}, Service, more);
  }

  async serveOn(
    node: Partial<RegisterRequest>,
    Service: string,
    more: Partial<NodeService> = {},
  ): Promise<void> {
    await this.register({ ...node, Service: NodeService.make({ ID: Service, Service, Port: 80, ...more }) });
  }

  /** Creates an active peering with a trust bundle. */
  async link(Name: string): Promise<Peering> {
    const row = Peering.make({ ID: `id-of-${Name}`, Name, State: peeringState.active });
    noRefusal(await propose(this.consensus, peeringWrite, PeeringWriteRequest.make({ Peering: row })));
    const bundle = PeeringTrustBundle.make({
      PeerName: Name,
      TrustDomain: `${Name}.consul`,
      RootPEMs: ["pem"],
    });
    noRefusal(await propose(this.consensus, trustBundleWrite, { PeeringTrustBundle: bundle }));
    return must(getPeering(this.store, Name).value, "it was written");
  }
}

function noRefusal(response: Refusal | undefined): void {
  if (response !== undefined) throw new Error(`refused: ${response.text}`);
}

/** Returns the fields of a service's sidecar proxy. */
export const proxyOf = (DestinationServiceName: string): Partial<NodeService> => ({
  Kind: "connect-proxy",
  Proxy: { ...NodeService.zero.Proxy, DestinationServiceName },
});
