/** Resolves the TLS key exchange groups of the `mesh` entry for one Envoy version. */
import { parseVersionConstraint, satisfiesConstraint } from "../../lib/go/version-constraint.ts";
import { postQuantumCurve } from "../../lib/tls/tls-curves.ts";
import type { Mesh } from "../../wire/structs/config/defaults.ts";
import type { Receiver } from "./receiver.ts";

type DirectionalTls = NonNullable<Mesh["TLS"]>["Incoming"];

/** Older versions may reject a cluster or listener that names the post-quantum group. */
const postQuantumEnvoys = ">= 1.34.0";

/** Envoy's own defaults follow the post-quantum group, so that every peer that could connect still can. */
const tls13Curves = [postQuantumCurve, "X25519", "P-256"];

/** Returns the entry with the curves and the maximum version that the proxy is to use. */
export function withCurves(mesh: Mesh | undefined, receiver: Receiver): Mesh | undefined {
  if (mesh === undefined || mesh.TLS === null) return mesh;
  const { Incoming, Outgoing } = mesh.TLS;
  return { ...mesh, TLS: { Incoming: resolve(Incoming, receiver), Outgoing: resolve(Outgoing, receiver) } };
}

function resolve(tls: DirectionalTls, { envoyVersion, warn }: Receiver): DirectionalTls {
  if (tls === null) return null;
  const given = tls.ECDHCurves ?? [];
  if (given.length === 0 && tls.TLSMinVersion !== "TLSv1_3") return tls;
  // Envoy's clients stop at TLS 1.2 by default, which has no post-quantum group and needs the certificate's curve.
  const TLSMaxVersion = ["", "TLS_AUTO"].includes(tls.TLSMaxVersion) ? "TLSv1_3" : tls.TLSMaxVersion;
  if (
    envoyVersion === undefined ||
    satisfiesConstraint(parseVersionConstraint(postQuantumEnvoys), envoyVersion)
  ) {
    return { ...tls, TLSMaxVersion, ECDHCurves: given.length === 0 ? tls13Curves : given };
  }
  const classic = given.filter((curve) => curve !== postQuantumCurve);
  if (classic.length < given.length) {
    warn(`the curve ${postQuantumCurve} requires Envoy ${postQuantumEnvoys}`);
  }
  // An empty list would enable groups that the operator has excluded.
  return { ...tls, TLSMaxVersion, ECDHCurves: classic.length === 0 ? given : classic };
}
