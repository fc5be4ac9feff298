/** Resolves upstreams in peer clusters. The peer supplies the SNI and SPIFFE IDs. */
import * as wirePeering from "../../wire/peering/structs.ts";
import { call } from "../../client/http/api.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { problemOf } from "../../client/http/problem.ts";
import { toList } from "../../client/json/shape.ts";
import { toMeshInstance, type MeshInstance } from "../../client/mesh/proxy-registration.ts";
import { pickOf } from "../../client/json/derive.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { L4Upstream, Target } from "./plan.ts";

const toBundle = pickOf(wirePeering.PeeringTrustBundle, { RootPEMs: true });

class NoTrustError extends ProconsulError {
  readonly code = "no-trust";
}

/** Returns healthy instances, which are the peer's gateways. Rejects with a `ProconsulError`. */
export async function resolvePeerTargets(
  client: HttpClient,
  { name, namespace, peer }: L4Upstream,
): Promise<readonly Target[]> {
  // Without a namespace of its own, a peer's service is in the default one, and not in the proxy's.
  const query = { passing: "1", cached: "", peer, ns: foldNamespace(namespace) || undefined };
  return targetsOfPeer(
    client,
    peer,
    call(client, "GET /v1/health/connect/{service}", { service: name, query, to: (json) => json }),
  );
}

/** Converts a peer's instances to targets. Rejects with a `ProconsulError`. */
export async function targetsOfPeer(
  client: HttpClient,
  peer: string,
  instances: unknown,
): Promise<readonly Target[]> {
  const [authorities, found] = await Promise.all([authoritiesOf(client, peer), instances]);
  return toList(found).flatMap((one) => targetOf(toMeshInstance(one), authorities));
}

async function authoritiesOf(client: HttpClient, peer: string): Promise<readonly string[]> {
  try {
    const bundle = await call(client, "GET /v1/agent/connect/ca/peer/{name}", { name: peer, to: toBundle });
    return bundle.RootPEMs;
  } catch (error) {
    const kind = problemOf(error)?.kind;
    if (kind === "missing") throw new NoTrustError(`no peering named ${JSON.stringify(peer)}`);
    if (kind !== "absent") throw error;
    throw new NoTrustError(
      `this agent does not serve the trust bundles of peers: use Envoy to reach ${JSON.stringify(peer)}`,
    );
  }
}

/** Returns no target if the instance lacks an SNI or SPIFFE ID. */
function targetOf(
  { Node: node, Service: instance }: MeshInstance,
  authorities: readonly string[],
): readonly Target[] {
  const meta = instance.Connect.PeerMeta;
  const [sni] = meta.SNI;
  const uris = meta.SpiffeID;
  if (sni === undefined || uris.length === 0) return [];
  const wan = instance.TaggedAddresses["wan"];
  const host = wan?.Address || instance.Address || node.Address;
  const port = wan?.Port || instance.Port;
  return [{ at: { host, port }, uris, sni, authorities }];
}
