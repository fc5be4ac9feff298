/** Random config entry changes, many of which conflict with existing entries. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { JsonObject } from "../../../src/wire/schema/codec.ts";

const services = ["a", "b", "c", "d"];
const half = { Weight: 50 };

type Entry = JsonObject & { readonly Kind: string; readonly Name: string };

export function randomChange(rng: Rng): readonly [method: string, path: string, body?: Entry] {
  const entry = randomEntry(rng);
  if (rng.chance(2, 3)) return ["PUT", "/v1/config", entry];
  return ["DELETE", `/v1/config/${entry.Kind}/${encodeURIComponent(entry.Name)}`];
}

function randomEntry(rng: Rng): Entry {
  const pick = <T>(choices: readonly T[]): T => choices[rng.below(choices.length)] as T;
  const service = (): string => pick(services);
  const target = (): JsonObject => ({ Service: service(), ServiceSubset: pick(["", "", "v1"]) });
  const Name = service();
  const gateway = pick(["gw", "gw2"]);
  const makers: readonly (() => Entry)[] = [
    () => ({ Kind: "service-defaults", Name, Protocol: pick(["tcp", "http", "http", "grpc"]) }),
    () => ({ Kind: "proxy-defaults", Name: "global", Config: pick([{ protocol: "http" }, {}]) }),
    () => ({
      Kind: "service-router",
      Name,
      Routes: [{ Match: { HTTP: { PathPrefix: "/x" } }, Destination: target() }],
    }),
    () => ({
      Kind: "service-splitter",
      Name,
      Splits: [
        { ...half, ...target() },
        { ...half, ...target() },
      ],
    }),
    () => ({ Kind: "service-resolver", Name, Redirect: target() }),
    () => ({ Kind: "service-resolver", Name, Failover: { "*": target() } }),
    () => ({ Kind: "service-resolver", Name, Subsets: { v1: { Filter: "Service.Meta.v == 1" } } }),
    () => ({
      Kind: "ingress-gateway",
      Name: gateway,
      Listeners: [
        { Port: 80, Protocol: pick(["http", "tcp"]), Services: [{ Name: pick([...services, "*"]) }] },
      ],
    }),
    () => ({ Kind: "terminating-gateway", Name: gateway, Services: [{ Name }] }),
    () => ({
      Kind: "service-intentions",
      Name,
      JWT: pick([null, null, { Providers: [{ Name: "okta" }] }]),
      Sources: [
        pick<JsonObject>([
          { Name: "*", Action: "allow" },
          { Name: "*", Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] },
        ]),
      ],
    }),
    () => ({ Kind: "jwt-provider", Name: "okta", JSONWebKeySet: { Local: { JWKS: "eyJrZXlzIjpbXX0=" } } }),
  ];
  return pick(makers)();
}
