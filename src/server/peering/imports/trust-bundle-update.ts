/** Validates the trust bundle received from a peer. */
import { isSameValue } from "../../../lib/collections/same-value.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { trustDomainOf } from "../../../domain/spiffe.ts";
import { getTrustBundle, listTrustBundles } from "../../../state/peering/peerings.ts";
import { PeeringTrustBundle, type Peering } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { certificateBytes } from "../../../wire/x509/pem-certificate.ts";
import { encodePem } from "../../../wire/x509/pem.ts";
import { readIssuer } from "../../../wire/x509/read-certificate.ts";
import { readCaConfig, readCaRoots } from "../../../state/mesh/ca.ts";
import type { Scope } from "../../../state/store/scope.ts";

const bundleMessage = structMessage(PeeringTrustBundle);

/** The characters that SPIFFE allows. Proxies embed the domain in patterns. */
const trustDomainForm = /^[a-z0-9._-]+$/iu;

/**
 * Returns the bundle to store, or `undefined` if it is unchanged. Throws `RpcError` or `DecodeError` if it is invalid.
 */
export function readTrustBundle(
  scope: Scope,
  { Name, Partition }: Peering,
  message: Uint8Array,
): PeeringTrustBundle | undefined {
  const given = bundleMessage.decode(message);
  const { TrustDomain, ExportedPartition } = given;
  if (!trustDomainForm.test(TrustDomain)) {
    throw new RpcError(`the peer has no usable trust domain: ${quoteGo(TrustDomain)}`);
  }
  const RootPEMs = (given.RootPEMs ?? []).map(plainRoots);
  if (RootPEMs.length === 0) throw new RpcError("the peer has no root certificates");
  const holder = holderOf(scope, { ...given, RootPEMs }, Name);
  if (holder !== undefined) {
    throw new RpcError(`the trust domain ${quoteGo(TrustDomain)} belongs to ${holder}, with other roots`);
  }
  const PeerName = Name;
  const bundle = PeeringTrustBundle.make({ TrustDomain, PeerName, Partition, RootPEMs, ExportedPartition });
  const known = getTrustBundle(scope, Name).value;
  const isKnown = known !== undefined && isSameValue({ ...known, CreateIndex: 0, ModifyIndex: 0 }, bundle);
  return isKnown ? undefined : bundle;
}

/** Re-encodes only the certificates of a PEM string: proxies reject all roots if one is malformed. */
function plainRoots(text: string): string {
  const parts = text.split(/(?<=-----END CERTIFICATE-----)/u).filter((part) => part.trim() !== "");
  if (parts.length === 0) throw new RpcError("a root certificate of the peer is empty");
  return parts.map(plainCertificate).join("");
}

function plainCertificate(pem: string): string {
  const bytes = certificateBytes(pem);
  readIssuer(bytes);
  return encodePem({ label: "CERTIFICATE", bytes });
}

/**
 * Finds a different cluster with the same trust domain. Proxies identify clusters by it, so a duplicate would allow
 * impersonation.
 */
function holderOf(scope: Scope, bundle: PeeringTrustBundle, peer: string): string | undefined {
  const isSame = (domain: string): boolean => domain.toLowerCase() === bundle.TrustDomain.toLowerCase();
  const isOther = (roots: readonly string[]): boolean =>
    !roots.some((root) => (bundle.RootPEMs ?? []).some((one) => one.trim() === root.trim()));
  const localDomain = trustDomainOf(readCaConfig(scope)?.ClusterID ?? "");
  if (isSame(localDomain) && isOther(readCaRoots(scope).roots.map(({ RootCert }) => RootCert))) {
    return "this cluster";
  }
  const found = listTrustBundles(scope).value.find(
    ({ PeerName, TrustDomain, RootPEMs }) =>
      PeerName !== peer && isSame(TrustDomain) && isOther(RootPEMs ?? []),
  );
  return found === undefined ? undefined : `the peer ${quoteGo(found.PeerName)}`;
}
