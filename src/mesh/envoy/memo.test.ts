import { expect, test } from "bun:test";
import { IssuedCert } from "../../wire/structs/connect-ca.ts";
import type { ProxyState, SidecarState } from "../proxy-state.ts";
import { Memo } from "./memo.ts";
import { resourcesOf } from "./testing/resources.ts";
import {
  check,
  entry,
  instance,
  intention,
  protocol,
  serviceUpstream,
  sidecarProxy,
  sidecarState,
} from "./testing/states.ts";

const open = { Paths: null, Checks: true };
const upstreams = ["db", "shop"].map((name, at) =>
  serviceUpstream(name, at, { entries: [protocol(name, "http")], virtual: [`240.0.0.${at}`] }),
);
const base = sidecarState({
  proxy: sidecarProxy({ Mode: "transparent", Expose: open, Config: { protocol: "http" } }),
  intentions: [intention("api", "allow")],
  exposedChecks: [check({ HTTP: "http://127.0.0.1:80/a", ProxyHTTP: "http://127.0.0.1:21500/a" })],
  upstreams,
});
const [db, shop] = upstreams;

/** A changed value for each state field. */
const changes: Partial<SidecarState> = {
  service: { ...base.service, Port: 21001 },
  proxy: { ...base.proxy, LocalServicePort: 81 },
  roots: { ...base.roots, TrustDomain: "other.consul" },
  mesh: entry("mesh", { TLS: { Incoming: { TLSMinVersion: "TLSv1_3" } }, HTTP: {} }),
  isAllowedByDefault: true,
  jwtProviders: [
    entry("jwt-provider", {
      Name: "keys",
      JSONWebKeySet: { Remote: { URI: "https://keys.example/", FetchAsynchronously: true } },
    }),
  ],
  leaf: { ...IssuedCert.zero, CertPEM: "NEXT", PrivateKeyPEM: "NEXT" },
  intentions: [intention("api", "deny")],
  upstreams: db === undefined ? [] : [db],
  destinations: [
    {
      gateways: [instance("gateway")],
      defaults: entry("service-defaults", { Name: "mail", Destination: { Addresses: ["a.b"], Port: 25 } }),
    },
  ],
  exposedChecks: [],
  advertiseAddress: "10.0.0.10",
};

/** Returns the resources that were rebuilt between two states of one proxy. */
function difference(before: ProxyState, after: ProxyState): readonly string[] {
  const memo = new Memo();
  const [old, made] = [resourcesOf(before, { memo }), resourcesOf(after, { memo })];
  expect(made).toEqual(resourcesOf(after));
  return Object.entries(made).flatMap(([kind, all]) =>
    [...all].flatMap(([name, one]) =>
      old[kind as keyof typeof old].get(name) === one ? [] : [`${kind} ${name}`],
    ),
  );
}

test.each(Object.keys(changes) as (keyof SidecarState)[])("a change of %s invalidates the memo", (member) => {
  const after = { ...base, [member]: changes[member] };
  expect(resourcesOf(after)).not.toEqual(resourcesOf(base));
  difference(base, after);
});

test("unchanged resources are not rebuilt", () => {
  expect(difference(base, { ...base })).toEqual([]);
  const leaf = { ...base.leaf, CertPEM: "NEXT" };
  expect(difference(base, { ...base, leaf })).toEqual(["secret leaf~"]);
  if (db === undefined || shop === undefined) throw new Error("no upstreams");
  const id = "db.default.default.dc1";
  const moved = { ...db, instances: new Map([[id, [instance("db", { address: "10.0.0.2" })]]]) };
  expect(difference(base, { ...base, upstreams: [moved, shop] })).toEqual([
    expect.stringMatching(/^endpoint db\.default/u),
  ]);
});
