/** Proxy state fixtures, with placeholders for certificates. */
import { CheckType } from "../../../wire/definitions/check.ts";
import { ConnectProxyConfig, Upstream } from "../../../wire/definitions/proxy.ts";
import { NodeService, PeeringServiceMeta, Weights } from "../../../wire/definitions/service.ts";
import { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../../../wire/structs/catalog.ts";
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { CaRoot, IndexedCaRoots, IssuedCert } from "../../../wire/structs/connect-ca.ts";
import { virtualIpTag } from "../../../domain/virtual-ip-tag.ts";
import { compileChain } from "../../chain/compile.ts";
import { entriesIn } from "../../chain/entries.ts";
import { idOf, peerTargetKeyOf } from "../../chain/targets.ts";
import type { InboundIntention, SidecarState, UpstreamState } from "../../proxy-state.ts";

const trustDomain = "11111111-2222-3333-4444-555555555555.consul";

/** Builds the sidecar state of `web`, without upstreams or intentions. */
export function sidecarState(changes: Partial<SidecarState> = {}): SidecarState {
  return {
    kind: "connect-proxy",
    service: { ...NodeService.zero, ID: "web-sidecar-proxy", Service: "web-sidecar-proxy", Port: 21000 },
    proxy: sidecarProxy(),
    node: "n1",
    datacenter: "dc1",
    roots: {
      ...IndexedCaRoots.zero,
      TrustDomain: trustDomain,
      ActiveRootID: "new",
      // During a rotation, other proxies still have leaf certificates of the old root.
      Roots: [
        { ...CaRoot.zero, ID: "old", RootCert: "OLD ROOT" },
        { ...CaRoot.zero, ID: "new", RootCert: "ROOT", Active: true },
      ],
    },
    mesh: undefined,
    isAllowedByDefault: false,
    jwtProviders: [],
    leaf: { ...IssuedCert.zero, CertPEM: "CERTIFICATE", PrivateKeyPEM: "KEY" },
    intentions: [],
    inboundPeers: [],
    upstreams: [],
    destinations: [],
    exposedChecks: [],
    advertiseAddress: "10.0.0.9",
    ...changes,
  };
}

export function sidecarProxy(changes: Partial<ConnectProxyConfig> = {}): ConnectProxyConfig {
  return {
    ...ConnectProxyConfig.zero,
    DestinationServiceName: "web",
    DestinationServiceID: "web",
    LocalServiceAddress: "127.0.0.1",
    LocalServicePort: 8080,
    ...changes,
  };
}

/** Builds a config entry from user-style JSON. */
export const entry = <K extends ConfigEntry["Kind"]>(
  Kind: K,
  members: JsonObject,
): Extract<ConfigEntry, { readonly Kind: K }> =>
  entryFromJson({ Kind, ...members }) as Extract<ConfigEntry, { readonly Kind: K }>;

export const protocol = (Name: string, Protocol: string): ConfigEntry =>
  entry("service-defaults", { Name, Protocol });

export const check = (members: Partial<CheckType>): CheckType => ({ ...CheckType.zero, ...members });

/** Builds a peer's trust bundle. */
export const peerBundle = (PeerName: string): PeeringTrustBundle =>
  PeeringTrustBundle.make({ PeerName, TrustDomain: domainOf(PeerName), RootPEMs: ["ROOT"] });
const domainOf = (peer: string): string => `${peer}.consul`;

type UpstreamOptions = Partial<Upstream> & {
  readonly entries?: readonly ConfigEntry[];
  readonly virtual?: readonly string[];
};

/**
 * Builds an upstream on a local port, with one healthy instance per chain target. With `DestinationPeer`, the instance
 * is in that peer.
 */
export function serviceUpstream(
  name: string,
  port: number,
  { entries = [], virtual = [], ...upstream }: UpstreamOptions = {},
): UpstreamState {
  const compiled = compileChain(entriesIn(entries), { service: name, datacenter: "dc1", trustDomain });
  const chain = { ...compiled, AutoVirtualIPs: virtual };

  const { DestinationPeer: peer = "" } = upstream;
  const peerKey = peerTargetKeyOf(name, peer);
  const targets =
    peer === ""
      ? Object.values(chain.Targets ?? {}).filter((target) => target !== null)
      : [{ ...peerKey, ID: idOf(peerKey) }];
  const instances = targets.map(({ ID, Service, Datacenter: datacenter, Peer }) => {
    return [ID, [Peer === "" ? instance(Service, { datacenter }) : peerInstance(Service, Peer)]] as const;
  });
  const peers = targets.map(({ Peer }) => Peer).filter((one) => one !== "");

  return {
    upstream: { ...Upstream.zero, DestinationName: name, LocalBindPort: port, ...upstream },
    isImplied: false,
    chain: peer === "" ? chain : undefined,
    instances: new Map(instances),
    gateways: new Map(),
    directAddresses: new Map(),
    bundles: new Map(peers.map((one) => [one, peerBundle(one)])),
  };
}

/** Builds an imported instance, whose address is the peer's mesh gateway. */
export function peerInstance(
  name: string,
  peer: string,
  { address = "10.9.0.1", status = "passing", protocol = "tcp", virtual = "" } = {},
): CheckServiceNode {
  const { Node: node, Service: service, Checks } = instance(name, { address, status });
  const PeerMeta = PeeringServiceMeta.make({
    SNI: [`${name}.default.default.here.external.${domainOf(peer)}`],
    SpiffeID: [`spiffe://${domainOf(peer)}/ns/default/dc/dc1/svc/${name}`],
    Protocol: protocol,
  });
  const TaggedAddresses = virtual === "" ? null : { [virtualIpTag]: { Address: virtual, Port: 443 } };
  return {
    Node: node && { ...node, PeerName: peer },
    Service: service && {
      ...service,
      Port: 443,
      PeerName: peer,
      TaggedAddresses,
      Connect: { ...service.Connect, PeerMeta },
    },
    Checks,
  };
}

/** Builds a sidecar instance on its own node. */
export function instance(
  name: string,
  { address = "10.0.0.1", datacenter = "dc1", status = "passing" } = {},
): CheckServiceNode {
  return {
    Node: { ...Node.zero, Node: `node-of-${name}`, Address: address, Datacenter: datacenter },
    Service: {
      ...NodeService.zero,
      Kind: "connect-proxy",
      Service: `${name}-sidecar-proxy`,
      Port: 21000,
      Weights: { ...Weights.zero, Passing: 1, Warning: 1 },
      Proxy: { ...ConnectProxyConfig.zero, DestinationServiceName: name },
    },
    Checks: [{ ...HealthCheck.zero, Status: status }],
  };
}

/** Builds an intention from an action or from user-style permissions. */
export function intention(
  SourceName: string,
  rule: string | readonly JsonObject[],
  changes: JsonObject = {},
): InboundIntention {
  const written = typeof rule === "string" ? { Action: rule } : { Permissions: rule };
  const { Sources, JWT } = entry("service-intentions", {
    Name: "web",
    Sources: [{ Name: SourceName, ...written }],
    ...changes,
  });
  const { Action = "", Permissions = null } = Sources?.[0] ?? {};
  return { SourceNS: "default", SourceName, SourcePeer: "", Action, Permissions, JWT, Precedence: 9 };
}
