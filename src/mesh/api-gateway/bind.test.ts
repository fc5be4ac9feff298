import { describe, expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { bindRoutes, type BindChanges } from "./bind.ts";

const entry = (json: JsonObject): ConfigEntry => normalizeEntry(entryFromJson(json));

const gateway = (listeners: readonly JsonObject[], Name = "gw"): ConfigEntry =>
  entry({ Kind: "api-gateway", Name, Listeners: listeners });
const web = { Name: "web", Port: 443, Protocol: "http", Hostname: "*.example" };
const raw = { Name: "raw", Port: 9000, Protocol: "tcp" };
const httpRoute = (more: JsonObject = {}): ConfigEntry =>
  entry({
    Kind: "http-route",
    Name: "r",
    Parents: [{ Name: "gw" }],
    Rules: [{ Services: [{ Name: "api" }] }],
    ...more,
  });
const tcpRoute = (Name: string): ConfigEntry =>
  entry({
    Kind: "tcp-route",
    Name,
    Parents: [{ Name: "gw", SectionName: "raw" }],
    Services: [{ Name: "db" }],
  });

/** `api` uses HTTP; all other services use TCP. */
const problemOf = (service: string, protocol: string): string | undefined =>
  (service === "api") === (protocol === "http") ? undefined : "another protocol";

const bind = (entries: readonly ConfigEntry[], nowNs = 1n): BindChanges =>
  completeWork(bindRoutes(entries, { problemOf, nowNs }));

/** Applies the changes to the entries. */
function after(
  entries: readonly ConfigEntry[],
  { evaluated, bound, gone }: BindChanges,
): readonly ConfigEntry[] {
  const written: readonly ConfigEntry[] = [...evaluated, ...bound];
  const isOld = (one: ConfigEntry): boolean =>
    [...written, ...gone].some(
      (other) => one.Kind === other.Kind && "Name" in one && "Name" in other && one.Name === other.Name,
    );
  return [...entries.filter((one) => !isOld(one)), ...written];
}

/** Formats an entry's conditions, such as `Bound False FailedToBind`. */
function output({ evaluated }: BindChanges, kind: string): readonly string[] {
  const rows = evaluated.find((one) => one.Kind === kind)?.Status.Conditions ?? [];
  return rows.map((one) => `${one.Type} ${one.Status} ${one.Reason}`);
}

describe("routes of API gateways", () => {
  test("bind to listeners with the same protocol", () => {
    const { bound, ...changes } = bind([gateway([web, raw]), httpRoute(), tcpRoute("t")]);
    expect(bound[0]?.Listeners).toEqual([
      {
        Name: "web",
        Routes: [{ Kind: "http-route", Name: "r", SectionName: "", Namespace: "", Partition: "" }],
        Certificates: null,
      },
      {
        Name: "raw",
        Routes: [{ Kind: "tcp-route", Name: "t", SectionName: "", Namespace: "", Partition: "" }],
        Certificates: null,
      },
    ]);
    expect(Object.keys(bound[0]?.Services ?? {})).toEqual(["api", "db"]);
    expect(output({ bound, ...changes }, "http-route")).toEqual([
      "Accepted True Accepted",
      "Bound True Bound",
    ]);
  });

  test("reach a fixed point and keep their transition times", () => {
    const entries = [gateway([web, raw]), httpRoute(), tcpRoute("t")];
    const settled = after(entries, bind(entries));
    expect(bind(settled, 2n)).toEqual({ evaluated: [], bound: [], gone: [] });
    const more = [...settled, tcpRoute("u")];
    const changed = bind(more, 3n).evaluated.find(({ Kind }) => Kind === "api-gateway");
    const conflict = changed?.Status.Conditions?.filter(
      ({ LastTransitionTime }) => LastTransitionTime === 3n,
    );
    expect(conflict).toMatchObject([
      { Type: "Conflicted", Status: "True", Resource: { SectionName: "raw" } },
    ]);
  });

  test("are unbound when their gateway is deleted", () => {
    const entries = [gateway([web]), httpRoute()];
    const settled = after(entries, bind(entries)).filter(({ Kind }) => Kind !== "api-gateway");
    const changes = bind(settled);
    expect(changes.gone.map(({ Name }) => Name)).toEqual(["gw"]);
    expect(output(changes, "http-route")).toEqual(["Accepted True Accepted", "Bound False GatewayNotFound"]);
  });

  test.each([
    { what: "of another host", more: { Hostnames: ["www.other"] }, condition: "Bound False FailedToBind" },
    { what: "of one of its hosts", more: { Hostnames: ["www.example"] }, condition: "Bound True Bound" },
    {
      what: "for a listener of another protocol",
      more: { Parents: [{ Name: "gw", SectionName: "raw" }] },
      condition: "Bound False FailedToBind",
    },
    {
      what: "to a service of another protocol",
      more: { Rules: [{ Services: [{ Name: "api" }, { Name: "db" }] }] },
      condition: "Accepted False InvalidDiscoveryChain",
    },
    { what: "to nowhere", more: { Rules: [] }, condition: "Accepted False NoUpstreamServicesTargeted" },
  ])("$what: $condition", ({ more, condition }) => {
    expect(output(bind([gateway([web, raw]), httpRoute(more)]), "http-route")).toContain(condition);
  });

  test("stay bound while a JWT provider is missing, and say so", () => {
    const JWT = { Providers: [{ Name: "sso" }] };
    const Rules = [{ Filters: { JWT }, Services: [{ Name: "api" }] }];
    const entries = [gateway([{ ...web, Protocol: "http2", Default: { JWT } }]), httpRoute({ Rules })];
    expect(output(bind(entries), "http-route")).toEqual([
      "Accepted False JWTProvidersNotFound",
      "Bound True Bound",
    ]);
    expect(output(bind(entries), "api-gateway")).toContain("ResolvedRefs False InvalidJWTProviderRef");
    const full = bind([...entries, entry({ Kind: "jwt-provider", Name: "sso" })]);
    expect(output(full, "http-route")).toEqual(["Accepted True Accepted", "Bound True Bound"]);
  });

  test("say why a stored JWT provider is unusable", () => {
    const Override = { JWT: { Providers: [{ Name: "sso" }] } };
    const provider = entry({
      Kind: "jwt-provider",
      Name: "sso",
      JSONWebKeySet: { Local: { JWKS: btoa("PEM") } },
    });
    const changes = bind([gateway([{ ...web, Override }]), httpRoute(), provider]);
    expect(output(changes, "http-route")).toContain("Bound True Bound");
    const messages = changes.evaluated
      .flatMap(({ Status }) => Status.Conditions ?? [])
      .map(({ Message }) => Message);
    expect(messages).toContainEqual(expect.stringContaining('"sso" is unusable (JWKS must be'));
  });

  test("are not bound if they were stored with a value that Envoy refuses", () => {
    const Rules = [{ Filters: { Headers: [{ Set: { share: "100%" } }] }, Services: [{ Name: "api" }] }];
    expect(output(bind([gateway([web]), httpRoute({ Rules })]), "http-route")).toEqual([
      "Accepted False UnsupportedValue",
      "Bound False FailedToBind",
    ]);
  });

  test("need an SDS cluster for their own certificate", () => {
    const Services = [{ Name: "api", TLS: { SDS: { CertResource: "own" } } }];
    const route = httpRoute({ Hostnames: ["a.example"], Rules: [{ Services }] });
    const inheriting = { ...web, TLS: { SDS: { ClusterName: "sds", CertResource: "all" } } };
    expect(output(bind([gateway([web]), route]), "http-route")).toContain("Bound False FailedToBind");
    expect(output(bind([gateway([inheriting]), route]), "http-route")).toContain("Bound True Bound");
  });

  test("do not take a certificate of the other kind", () => {
    const secured = { ...web, TLS: { Certificates: [{ Kind: "file-system-certificate", Name: "cert" }] } };
    const accepted = (Kind: string): string | undefined =>
      output(bind([gateway([secured]), entry({ Kind, Name: "cert" })]), "api-gateway")[0];
    expect(accepted("inline-certificate")).toBe("Accepted False InvalidCertificates");
    expect(accepted("file-system-certificate")).toBe("Accepted True Accepted");
  });

  test("a missing certificate closes only a port that has a listener without any", () => {
    const listener = (Name: string, Port: number, ...names: string[]): JsonObject => ({
      ...web,
      Name,
      Port,
      TLS: { Certificates: names.map((one) => ({ Name: one })) },
    });
    const listeners = [
      listener("plain", 1),
      listener("some", 2, "cert", "gone"),
      listener("none", 3, "gone"),
      listener("beside", 3),
    ];
    const changes = bind([
      gateway(listeners),
      httpRoute(),
      entry({ Kind: "inline-certificate", Name: "cert" }),
    ]);
    expect(changes.bound[0]?.Listeners?.map(({ Routes }) => Routes?.length ?? 0)).toEqual([1, 1, 0, 0]);
    expect(output(changes, "api-gateway").filter((one) => one.endsWith("CertificateRef"))).toHaveLength(2);
  });

  test("wait for the certificates of their gateway", () => {
    const secured = { ...web, TLS: { Certificates: [{ Name: "cert" }] } };
    const entries = [gateway([secured]), httpRoute()];
    const waiting = bind(entries);
    expect(output(waiting, "api-gateway")[0]).toBe("Accepted False InvalidCertificates");
    expect(output(waiting, "http-route")).toContain("Bound False FailedToBind");
    const there = [...after(entries, waiting), entry({ Kind: "inline-certificate", Name: "cert" })];
    expect(bind(there).bound[0]?.Listeners?.[0]).toMatchObject({
      Routes: [{ Name: "r" }],
      Certificates: [{ Kind: "inline-certificate", Name: "cert" }],
    });
  });
});

test("a service is checked once for each protocol, however many rules name it", () => {
  const Rules = Array.from({ length: 50 }, () => ({ Services: [{ Name: "db" }] }));
  const entries = [gateway([web, raw]), httpRoute({ Rules }), httpRoute({ Name: "s", Rules }), tcpRoute("t")];
  const asked: string[] = [];
  const record = (service: string, protocol: string): undefined => void asked.push(`${protocol} ${service}`);
  completeWork(bindRoutes(entries, { problemOf: record, nowNs: 1n }));
  expect(asked).toEqual(["http db", "tcp db"]);
});
