/** Random config entries for a few services, so that the entries interact. */
import * as fc from "fast-check";
import type { JsonObject } from "../../../src/wire/schema/codec.ts";

export const services = ["a", "b", "c", "d"] as const;

const service = fc.constantFrom(...services);
const maybeService = fc.constantFrom("", ...services);
const subset = fc.constantFrom("", "", "v1", "v2");
const datacenter = fc.constantFrom("", "", "dc1", "dc2");
const leg = fc.record({ Service: maybeService, ServiceSubset: subset });
const headers = fc.constantFrom(
  {},
  {},
  { RequestHeaders: { Add: { x: "1" }, Set: { who: "outer" } } },
  { ResponseHeaders: { Remove: ["y"] } },
);

const splitter = fc
  .tuple(
    service,
    fc.constantFrom([100], [50, 50], [90, 10], [1, 2, 97]),
    fc.array(fc.tuple(leg, headers), { minLength: 3, maxLength: 3 }),
  )
  .map(([Name, weights, legs]) => ({
    Kind: "service-splitter",
    Name,
    Splits: legs
      .slice(0, weights.length)
      .map(([to, changes], at) => ({ Weight: weights[at] ?? 0, ...to, ...changes })),
  }));

const match = fc.constantFrom(
  { PathPrefix: "/x" },
  { PathExact: "/y" },
  { Header: [{ Name: "h", Present: true }] },
);
const destination = fc
  .tuple(leg, headers, fc.constantFrom({}, { PrefixRewrite: "/z", NumRetries: 3 }, { RequestTimeout: "3s" }))
  .map(([to, changes, more]) => ({ ...to, ...changes, ...more }));
const router = fc.record({
  Kind: fc.constant("service-router"),
  Name: service,
  Routes: fc.array(
    match.chain((HTTP) => destination.map((Destination) => ({ Match: { HTTP }, Destination }))),
    { maxLength: 2 },
  ),
});

const redirect = fc.record({
  Kind: fc.constant("service-resolver"),
  Name: service,
  Redirect: fc.record({ Service: service, ServiceSubset: subset, Datacenter: datacenter }),
});
const resolver = fc.record({
  Kind: fc.constant("service-resolver"),
  Name: service,
  DefaultSubset: fc.constantFrom("", "v1"),
  Subsets: fc.constant({ v1: { Filter: "Service.Meta.v == 1" }, v2: { OnlyPassing: true } }),
  Failover: fc.constantFrom(
    {},
    { "*": { Service: "b", Datacenters: ["dc1", "dc3"] } },
    { v1: { Datacenters: ["dc2"] } },
    { "*": { Targets: [{ Service: "c" }, { Datacenter: "dc2" }, { ServiceSubset: "v2" }] } },
  ),
});

const defaults = fc.record({
  Kind: fc.constant("service-defaults"),
  Name: service,
  Protocol: fc.constantFrom("http", "http", "http", "grpc", "tcp", ""),
  ExternalSNI: fc.constantFrom("", "", "", "x.example"),
});
const gateway = fc.record({
  Kind: fc.constant("ingress-gateway"),
  Name: fc.constant("in"),
  Listeners: fc.tuple(
    fc.record({
      Port: fc.constant(80),
      Protocol: fc.constantFrom("http", "tcp"),
      Services: fc.tuple(fc.record({ Name: service })),
    }),
  ),
});
const permissions = [{ Action: "allow", HTTP: { PathPrefix: "/" } }];
const intentions = fc.record({
  Kind: fc.constant("service-intentions"),
  Name: service,
  Sources: fc.constantFrom([{ Name: "z", Action: "allow" }], [{ Name: "z", Permissions: permissions }]),
});
const exported = fc.record({
  Kind: fc.constant("exported-services"),
  Name: fc.constant("default"),
  Services: fc.array(
    fc.record({ Name: fc.constantFrom("*", ...services), Consumers: fc.constant([{ Peer: "east" }]) }),
    { minLength: 1, maxLength: 2 },
  ),
});

export interface Write {
  readonly entry: JsonObject & { readonly Kind: string; readonly Name: string };
  readonly isGone: boolean;
}

const common = fc.oneof(splitter, splitter, router, redirect, resolver, resolver);

export const write: fc.Arbitrary<Write> = fc.record({
  entry: fc.oneof(common, common, fc.oneof(defaults, gateway, intentions, exported)),
  isGone: fc.constantFrom(true, false, false, false, false),
});
