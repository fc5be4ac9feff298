import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { resourcesOf } from "./testing/resources.ts";
import { entry, serviceUpstream, sidecarState } from "./testing/states.ts";

function clustersOf(Outgoing: JsonObject, envoyVersion: string): string {
  const mesh = entry("mesh", { TLS: { Outgoing } });
  const state = sidecarState({ mesh, upstreams: [serviceUpstream("db", 9191)] });
  return JSON.stringify([...resourcesOf(state, { envoyVersion }).cluster.values()]);
}

test.each<[JsonObject, string, string]>([
  [{ TLSMinVersion: "TLSv1_3" }, "1.36.4", '"TLSv1_3","ecdhCurves":["X25519MLKEM768","X25519","P-256"]'],
  [{ TLSMinVersion: "TLSv1_3" }, "1.26.0", '"tlsMaximumProtocolVersion":"TLSv1_3"}'],
  [{ ECDHCurves: ["X25519MLKEM768", "P-384"] }, "1.26.0", '"ecdhCurves":["P-384"]'],
  [{ ECDHCurves: ["P-256"], TLSMaxVersion: "TLSv1_2" }, "1.36.4", '"TLSv1_2","ecdhCurves":["P-256"]'],
])("%j for Envoy %s gives %s", (tls, version, wanted) => {
  expect(clustersOf(tls, version)).toContain(wanted);
});
