/** Resolves an upstream to addresses and expected identities. */
import * as wirePreparedQuery from "../../wire/structs/prepared-query.ts";
import { call } from "../../client/http/api.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { toList } from "../../client/json/shape.ts";
import { toMeshInstance, type MeshInstance } from "../../client/mesh/proxy-registration.ts";
import { pickOf } from "../../client/json/derive.ts";
import { anyValue } from "../../client/json/reader.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { targetKeyOf, sniOf } from "../../mesh/chain/targets.ts";
import { targetsOfPeer } from "./peer-targets.ts";
import type { L4Upstream, Target } from "./plan.ts";

const toResult = pickOf(wirePreparedQuery.PreparedQueryExecuteResponse, {
  Service: true,
  Namespace: true,
  PeerName: true,
  Nodes: anyValue,
});

/** Returns healthy Connect-capable instances. Rejects with a `ProconsulError`. */
export async function targetsOf(
  client: HttpClient,
  { kind, name, namespace, datacenter }: L4Upstream,
  trustDomain: string,
): Promise<readonly Target[]> {
  const dc = datacenter === "" ? undefined : datacenter;
  const instancesOf = (found: unknown, service: string): readonly Target[] =>
    toList(found).map((one) => targetOf(toMeshInstance(one), { service, trustDomain }));
  if (kind === "service") {
    // The agent cache refreshes this result in the background while it is in use.
    const query = { passing: "1", cached: "", dc, ...(namespace !== undefined && { ns: namespace }) };
    return instancesOf(
      await call(client, "GET /v1/health/connect/{service}", { service: name, query, to: (json) => json }),
      qualify(namespace, name),
    );
  }
  const query = { connect: "true", dc };
  const response = await call(client, "GET /v1/query/{id}/execute", { id: name, query, to: toResult });
  // The query may have failed over to a peer.
  const peer = response.PeerName;
  if (peer !== "") return targetsOfPeer(client, peer, response.Nodes);
  return instancesOf(response.Nodes, qualify(response.Namespace, response.Service));
}

interface Wanted {
  readonly service: string;
  readonly trustDomain: string;
}

function targetOf(
  { Node: node, Service: instance }: MeshInstance,
  { service, trustDomain: host }: Wanted,
): Target {
  const proxy = instance.Proxy;
  const destination =
    instance.Kind === "terminating-gateway"
      ? // A terminating gateway presents the certificate of the service behind it.
        service
      : // A Connect-native service is its own destination.
        qualify(instance.Namespace, proxy.DestinationServiceName || instance.Service);
  const targetKey = targetKeyOf(destination, node.Datacenter);

  return {
    at: {
      host: instance.Address || node.Address,
      port: instance.Port,
    },
    uris: [
      renderSpiffeId({
        kind: "service",
        host,
        partition: targetKey.Partition,
        namespace: targetKey.Namespace,
        datacenter: targetKey.Datacenter,
        service: targetKey.Service,
      }),
    ],
    sni: sniOf(targetKey, host),
  };
}
