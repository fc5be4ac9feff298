/** Ingress, API and terminating gateways with real Envoys. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createHmac, X509Certificate } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { envoyVersions, haveEnvoy } from "../../tools/harness/envoy.ts";
import { http2Status, requestGateway, tlsFacts, type GatewayRequest } from "../support/gateway-client.ts";
import { type CallResult, type Entry, type ServiceReply, Mesh } from "../../tools/harness/mesh.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually, run } from "../../tools/harness/programs.ts";

const envoys = envoyVersions.map((version) => haveEnvoy(version)).filter((one) => one !== undefined);
const timeoutMs = 180_000;
const host = "shop.example";
const http = (Name: string): object => ({ Kind: "service-defaults", Name, Protocol: "http" });
const by =
  (id: string) =>
  (reply: CallResult): boolean =>
    typeof reply !== "string" && reply.id === id;

describe.skipIf(envoys.length < envoyVersions.length)("a gateway at a client agent", () => {
  const mesh = new Mesh(envoys);
  const folder = mkdtempSync(join(tmpdir(), "gateways-"));
  const file = (name: string): string => join(folder, name);
  const text = (name: string): string => readFileSync(file(name), "utf8");
  let server: AgentProcess | undefined;
  let outside: Server | undefined;
  let ports: readonly number[] = [];

  beforeAll(async () => {
    const [authority, key] = [file("authority.pem"), file("authority-key.pem")];
    await run("sh", [
      "-c",
      `cd "$1" && "$2" tls ca create && mv consul-agent-ca.pem "$3" && mv consul-agent-ca-key.pem "$4"`,
      "sh",
      folder,
      program,
      authority,
      key,
    ]);
    await run("sh", [
      "-c",
      `cd "$1" && for _ in 0 1; do "$2" tls cert create -server -ca "$3" -key "$4" -additional-dnsname "$5"; done`,
      "sh",
      folder,
      program,
      authority,
      key,
      host,
    ]);
    const first = await freePortRun(5);
    ports = [first, first + 1, first + 2, first + 3, first + 4];
    server = await startAgent();
    await mesh.startClientOf(server);
    for (const name of ["db", "web"]) await mesh.api("/config", http(name));
    await mesh.add({ name: "web", upstreams: ["old"] });
    await mesh.add({ name: "db" });
  }, 300_000);
  afterAll(async () => {
    outside?.close();
    await mesh[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  }, 60_000);

  test(
    "an ingress gateway routes by host and presents a mesh certificate",
    async () => {
      const [port = 0] = ports;
      const Services = [{ Name: "db", Hosts: [host] }];
      await mesh.api("/config", {
        Kind: "ingress-gateway",
        Name: "public",
        TLS: { Enabled: true },
        Listeners: [{ Port: port, Protocol: "http", Services }],
      });
      await mesh.addGateway("ingress", "public");
      const ca = await mesh.api("/connect/ca/roots?pem=true");
      await mesh.until(() => send({ port, ca }), by("db"));
      expect(await rejection(send({ port, ca, name: "other.example" }))).toThrow(/does not match/u);
    },
    timeoutMs,
  );

  test(
    "an API gateway serves routes with its own certificate",
    async () => {
      const port = ports[1] ?? 0;
      const Certificates = [{ Kind: "inline-certificate", Name: "shop" }];
      await mesh.api("/config", {
        Kind: "inline-certificate",
        Name: "shop",
        Certificate: text("dc1-server-consul-0.pem"),
        PrivateKey: text("dc1-server-consul-0-key.pem"),
      });
      await mesh.api("/config", {
        Kind: "api-gateway",
        Name: "front",
        Listeners: [{ Name: "shop", Port: port, Protocol: "http", Hostname: host, TLS: { Certificates } }],
      });
      await mesh.api("/config", {
        Kind: "http-route",
        Name: "shop",
        Parents: [{ Kind: "api-gateway", Name: "front" }],
        Rules: [{ Matches: [{ Path: { Match: "prefix", Value: "/shop" } }], Services: [{ Name: "db" }] }],
      });
      await mesh.addGateway("api", "front");
      const ca = text("authority.pem");
      await mesh.until(() => send({ port, ca, path: "/shop/1" }), by("db"));
      expect(await send({ port, ca, path: "/" })).toStartWith("404");
    },
    timeoutMs,
  );

  describe("the same API gateway, with TLS from the cluster's CA", () => {
    const name = "db.api-gateway.consul";
    const prefix = (Value: string): object => ({ Path: { Match: "prefix", Value } });
    const rule = (path: string, more: object): object => ({
      Matches: [prefix(path)],
      Services: [{ Name: "db" }],
      ...more,
    });
    const jwt = (Name: string, claim: string, Value: string): object => ({
      JWT: { Providers: [{ Name, VerifyClaims: [{ Path: [claim], Value }] }] },
    });
    const tagged = (Name: string, tag: string): object => ({
      Name,
      ResponseFilters: { Headers: [{ Set: { "x-target": tag } }] },
    });
    const Rules = [
      rule("/plain", { ResponseFilters: { Headers: [{ Set: { "x-added": "1" }, Remove: ["x-path"] }] } }),
      rule("/retry", { Filters: { RetryFilter: { NumRetries: 2, RetryOnStatusCodes: [409] } } }),
      rule("/slow", { Services: [{ Name: "db", Filters: { TimeoutFilter: { RequestTimeout: "20ms" } } }] }),
      rule("", {
        Matches: [{ ...prefix("/human"), Headers: [{ Name: "x-bot", Match: "present", Invert: true }] }],
      }),
      rule("/routed/", { Filters: { URLRewrite: { Path: "/" } } }),
      rule("/split", { Services: [tagged("db", "a"), tagged("db", "b"), tagged("db", "c")] }),
      rule("/admin", { Filters: jwt("sso", "role", "admin") }),
      rule("/anyone", { Filters: { JWT: { Providers: [{ Name: "any-issuer" }] } } }),
      rule("/orphan", { Filters: jwt("gone", "role", "admin") }),
      rule("/scarce", { Filters: { RateLimits: { InstanceLevel: { RequestsPerSecond: 1 } } } }),
      rule("/frail", {
        Services: [
          { Name: "web", Limits: { PassiveHealthCheck: { MaxFailures: 1, MaxEjectionPercent: 100 } } },
        ],
      }),
    ];
    let open: GatewayRequest = { port: 0, ca: "", name };
    let guarded: GatewayRequest = open;
    const get = (path: string, headers = {}): ReturnType<typeof requestGateway> =>
      requestGateway({ ...open, path, headers });
    const status = async (path: string, headers = {}): Promise<number> => (await get(path, headers)).status;
    const install = (number: number): void => {
      for (const end of [".pem", "-key.pem"]) {
        copyFileSync(file(`dc1-server-consul-${number}${end}`), file("next"));
        renameSync(file("next"), file(`live/tls${end}`));
      }
    };

    beforeAll(async () => {
      open = { port: ports[3] ?? 0, ca: await mesh.api("/connect/ca/roots?pem=true"), name };
      guarded = { port: ports[4] ?? 0, ca: text("authority.pem"), name: host };
      mkdirSync(file("live"));
      install(0);
      const Certificates = [{ Kind: "file-system-certificate", Name: "live" }];
      const Routes = [
        { Match: { HTTP: { PathExact: "/routed/exact" } }, Destination: { Service: "web" } },
        { Match: { HTTP: { PathRegex: String.raw`.*\.png` } }, Destination: { Service: "web" } },
      ];
      const policies = { Default: jwt("sso", "role", "user"), Override: jwt("sso", "team", "shop") };
      await mesh.entries(
        { Kind: "jwt-provider", Name: "sso", Issuer: "sso", JSONWebKeySet: { Local: { JWKS: jwks } } },
        { Kind: "jwt-provider", Name: "any-issuer", JSONWebKeySet: { Local: { JWKS: jwks } } },
        {
          Kind: "file-system-certificate",
          Name: "live",
          Certificate: file("live/tls.pem"),
          PrivateKey: file("live/tls-key.pem"),
        },
        { Kind: "service-router", Name: "db", Routes },
        { Kind: "http-route", Name: "shop", Parents: [{ Name: "front" }], Rules },
        {
          Kind: "api-gateway",
          Name: "front",
          TLS: { Enabled: true, TLSMaxVersion: "TLSv1_2" },
          Defaults: { MaxConcurrentRequests: 2 },
          Listeners: [
            { Name: "open", Port: open.port, Protocol: "http2", MaxRequestHeadersKB: 2 },
            {
              Name: "guarded",
              Port: guarded.port,
              Protocol: "grpc",
              Hostname: host,
              TLS: { Certificates },
              ...policies,
            },
          ],
        },
      );
      await mesh.until(() => send({ ...open, path: "/routed/exact" }), by("web"));
      await mesh.until(
        () => send({ ...guarded, path: "/plain", headers: bearer({ team: "shop", role: "user" }) }),
        by("db"),
      );
    }, timeoutMs);

    test("is found by DNS and in the catalog", async () => {
      // The check connects to the registered port, where this gateway has no listener.
      const checks = JSON.parse(await mesh.api('/agent/checks?filter=ServiceName=="front"')) as object;
      for (const id of Object.keys(checks)) await mesh.api(`/agent/check/deregister/${id}`, undefined, "PUT");
      const resolver = new Resolver();
      resolver.setServers([`127.0.0.1:${mesh.dnsPort}`]);
      const records = await eventually(
        () => resolver.resolveSrv(name),
        ({ length }) => length > 0,
      );
      expect(new Set(records.map(({ port }) => port))).toEqual(new Set([open.port, guarded.port]));
      expect(await resolver.resolve4("db.api-gateway.dc1.consul")).toEqual(["127.0.0.1"]);
      expect(JSON.parse(await mesh.api("/catalog/gateway-services/front"))).toContainEqual(
        expect.objectContaining({ Service: { Name: "db" }, Port: guarded.port, Hosts: [host] }),
      );
    });

    test("speaks HTTP/2 under its listeners' names, within the gateway's TLS versions", async () => {
      expect(await tlsFacts({ ...open, name: host })).toMatchObject({ alpn: "h2", version: "TLSv1.2" });
      expect(await http2Status({ ...open, path: "/plain" })).toBe(200);
    });

    test("reloads a renewed certificate file", async () => {
      const serial = (number: number): string =>
        new X509Certificate(text(`dc1-server-consul-${number}.pem`)).serialNumber;
      expect((await tlsFacts(guarded)).serial).toBe(serial(0));
      install(1);
      await eventually(
        () => tlsFacts(guarded),
        (facts) => facts.serial === serial(1),
      );
    });

    test("applies matches, header filters, retries, timeouts and the header limit", async () => {
      const { headers } = await get("/plain");
      expect([headers["x-added"], headers["x-path"]]).toEqual(["1", undefined]);
      expect([await status("/human"), await status("/human", { "x-bot": "1" })]).toEqual([200, 404]);
      expect(await status("/plain", { "x-large": "a".repeat(3_000) })).toBe(431);
      expect(await status("/slow", { "x-hang": "1" })).toBe(504);
      expect(await status("/retry", { "x-status": "409" })).toBe(409);
      expect(await mesh.counter("front", /^cluster\.db\..*consul\.upstream_rq_retry$/u)).toBe(2);
    });

    test.each([
      ["/routed/exact?q=1", "web", "/exact"],
      ["/routed/exact/more", "db", "/exact/more"],
      ["/routed/a.png?q=1", "web", "/a.png"],
      ["/routed/a?q=.png", "db", "/a"],
    ])("sends %s through the target's router to %s as %s", async (path, id, rewritten) => {
      const { body, headers } = await get(path);
      expect([JSON.parse(body), headers["x-path"]]).toMatchObject([{ id }, rewritten]);
      expect(await status("/a.png")).toBe(404);
    });

    test("divides requests among targets with their own filters", async () => {
      const seen = new Set<unknown>();
      for (let sent = 0; sent < 200 && seen.size < 3; sent += 1)
        seen.add((await get("/split")).headers["x-target"]);
      expect(seen).toEqual(new Set(["a", "b", "c"]));
    });

    test("verifies tokens and claims, and fails closed without the provider", async () => {
      const admin = bearer({ role: ["user", "admin"] });
      expect(await status("/admin", admin)).toBe(200);
      expect(await status("/admin", bearer({ role: "user" }))).toBe(403);
      expect(await status("/admin", bearer({ role: "admin" }, "b3RoZXI"))).toBe(401);
      for (const path of ["/admin", "//admin", "/plain/../admin"]) expect(await status(path)).toBe(401);
      expect([await status("/orphan"), await status("/orphan", admin)]).toEqual([403, 403]);
      const statusWith = async (path: string, claims: object): Promise<number> =>
        (await requestGateway({ ...guarded, path, headers: bearer(claims) })).status;
      expect(await statusWith("/plain", { team: "shop" })).toBe(403);
      expect(await statusWith("/admin", { role: "admin" })).toBe(403);
      expect(await statusWith("/admin", { role: "admin", team: "shop" })).toBe(200);
    });

    test("accepts any issuer, or none, from a provider without one", async () => {
      for (const iss of ["other", undefined]) expect(await status("/anyone", bearer({ iss }))).toBe(200);
      expect([await status("/anyone"), await status("/anyone", bearer({}, "b3RoZXI"))]).toEqual([401, 401]);
    });

    test("rejects a route that Envoy would refuse, and serves hostnames that differ only in case", async () => {
      const route = (Name: string, more: object): Entry => ({
        Kind: "http-route",
        Name,
        Parents: [{ Name: "front" }],
        ...more,
      });
      const odd = route("odd", {
        Rules: [rule("/odd", { Filters: { Headers: [{ Set: { share: "100%" } }] } })],
      });
      expect(await rejection(mesh.entries(odd))).toThrow('write "%%"');
      const hosts = ["a.example", "A.example", `a.example:${open.port}`];
      await using _ = await mesh.entries(
        ...hosts.map((one, at) => route(`r${at}`, { Hostnames: [one], Rules: [rule(`/r${at}`, {})] })),
      );
      for (const [at, one] of hosts.entries())
        await eventually(
          () => status(`/r${at}`, { host: one }),
          (code) => code === 200,
        );
    });

    test(
      "fails closed while Envoy cannot load a provider's keys, and verifies the server of remote ones",
      async () => {
        const identity = { cert: text("dc1-server-consul-0.pem"), key: text("dc1-server-consul-0-key.pem") };
        using server = Bun.serve({
          hostname: "127.0.0.1",
          port: 0,
          tls: identity,
          fetch: () => new Response(atob(jwks)),
        });
        const URI = `https://localhost:${server.port}/keys`;
        const JWKSCluster = { TLSCertificates: { TrustedCA: { Filename: file("authority.pem") } } };
        const offCurve = btoa(JSON.stringify({ keys: [{ kty: "EC", x: "AA", y: "AA" }] }));
        const sets = {
          file: { Local: { Filename: file("missing.json") } },
          curve: { Local: { JWKS: offCurve } },
          public: { Remote: { URI, RequestTimeoutMs: 20_000 } },
          private: { Remote: { URI, RequestTimeoutMs: 20_000, JWKSCluster } },
        };
        const rules = Object.keys(sets).map((Name) =>
          rule(`/plain/${Name}`, { Filters: { JWT: { Providers: [{ Name }] } } }),
        );
        await mesh.entries(
          ...Object.entries(sets).map(([Name, JSONWebKeySet]) => ({
            Kind: "jwt-provider",
            Name,
            JSONWebKeySet,
          })),
          {
            Kind: "http-route",
            Name: "keys",
            Parents: [{ Name: "front", SectionName: "open" }],
            Rules: rules,
          },
        );
        const statuses = (headers = {}): Promise<number[]> =>
          Promise.all(Object.keys(sets).map((Name) => status(`/plain/${Name}`, headers)));
        await eventually(statuses, (codes) => codes.join() === "403,403,401,401");
        await eventually(
          () => statuses(bearer({})),
          (codes) => codes.join() === "403,403,401,200",
        );
        expect(
          await mesh.counter("front", /^cluster\.jwks_cluster_public\.ssl\.fail_verify_error$/u),
        ).toBeGreaterThan(0);
        expect(await status("/plain")).toBe(200);
      },
      timeoutMs,
    );

    test("limits the rate of one rule", async () => {
      expect(await status("/scarce")).toBe(200);
      await eventually(
        () => status("/scarce"),
        (code) => code === 429,
      );
      expect(await status("/plain")).toBe(200);
    });

    test("ejects a failing instance", async () => {
      expect(await status("/frail", { "x-status": "500" })).toBe(500);
      await eventually(
        () => get("/frail"),
        ({ body }) => body === "no healthy upstream",
      );
    });

    test("rejects requests beyond the default limit", async () => {
      const hanging = [1, 2, 3].map(() => get("/plain", { "x-hang": "1" }));
      expect((await Promise.any(hanging)).headers["x-envoy-overloaded"]).toBe("true");
    });
  });

  test(
    "a terminating gateway reaches an external service and verifies its certificate",
    async () => {
      const port = ports[2] ?? 0;
      const identity = { cert: text("dc1-server-consul-0.pem"), key: text("dc1-server-consul-0-key.pem") };
      outside = createServer(identity, ({ headers }, response) =>
        response.end(JSON.stringify({ id: "old", caller: headers.host })),
      );
      await new Promise<void>((resolve) => outside?.listen(port, "127.0.0.1", resolve));
      const Service = { ID: "old", Service: "old", Port: port };
      await mesh.api("/catalog/register", { Node: "elsewhere", Address: "127.0.0.1", Service });
      const link = (SNI: string): Promise<string> =>
        mesh.api("/config", {
          Kind: "terminating-gateway",
          Name: "out",
          Services: [{ Name: "old", CAFile: file("authority.pem"), SNI }],
        });
      await link(host);
      await mesh.addGateway("terminating", "out");
      // Uses a new connection each time, since open ones keep the old configuration.
      const call = (): Promise<CallResult> => mesh.call("web", "old", { headers: { connection: "close" } });
      await mesh.until(call, by("old"));
      await link("another.example");
      await mesh.until(call, (reply) => typeof reply === "string");
    },
    timeoutMs,
  );

  test(
    "a terminating gateway rewrites the Host header, unless its entry disables that",
    async () => {
      const Service = { ID: "old", Service: "old", Address: "localhost", Port: ports[2] };
      await mesh.api("/catalog/register", { Node: "elsewhere", Address: "127.0.0.1", Service });
      await mesh.api("/config", http("old"));
      // The sidecar would keep an earlier connection, which the gateway's draining TCP filter serves.
      await eventually(
        () => mesh.counter("out", /\.rds\.old\..*\.update_success$/u),
        (count) => count > 0,
      );
      const headers = { host: "asked.example", connection: "close" };
      for (const [DisableAutoHostRewrite, wanted] of [
        [false, "localhost"],
        [true, headers.host],
      ] as const) {
        const Services = [{ Name: "old", CAFile: file("authority.pem"), SNI: host, DisableAutoHostRewrite }];
        await mesh.api("/config", { Kind: "terminating-gateway", Name: "out", Services });
        const reply = await mesh.until(
          () => mesh.call("web", "old", { headers }),
          (one) => typeof one !== "string" && one.caller === wanted,
        );
        expect(reply).toEqual({ id: "old", caller: wanted });
      }
    },
    timeoutMs,
  );
});

/** Returns the service's reply, or the status and body of an error. */
async function send(target: Omit<GatewayRequest, "name"> & Partial<GatewayRequest>): Promise<CallResult> {
  const { status, body } = await requestGateway({ name: host, ...target });
  return status === 200 ? (JSON.parse(body) as ServiceReply) : `${status} ${body}`;
}

const signingKey = Buffer.from("a key that only this test knows!").toString("base64url");
const jwks = btoa(JSON.stringify({ keys: [{ kty: "oct", alg: "HS256", k: signingKey }] }));

function bearer(claims: object, key = signingKey): Readonly<Record<string, string>> {
  const parts = [
    { alg: "HS256", typ: "JWT" },
    { iss: "sso", ...claims },
  ];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = createHmac("sha256", Buffer.from(key, "base64url")).update(signed).digest("base64url");
  return { authorization: `Bearer ${signed}.${signature}` };
}
