/** Service mesh end to end: real Envoys configured by a real agent. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo, Socket } from "node:net";
import { envoyVersions, haveEnvoy } from "../../tools/harness/envoy.ts";
import { type CallResult, Mesh } from "../../tools/harness/mesh.ts";
import { inboundCaller, statusOver, type InboundCall } from "../support/mesh-requests.ts";

const envoys = envoyVersions.map((version) => haveEnvoy(version)).filter((one) => one !== undefined);
const timeoutMs = 180_000;
/** Delay between a client's requests. */
const pauseMs = 10;

describe.skipIf(envoys.length < envoyVersions.length)("a mesh", () => {
  const mesh = new Mesh(envoys);
  const send = (path = "/", headers: Readonly<Record<string, string>> = {}): Promise<CallResult> =>
    mesh.call("web", "db", { path, headers });
  /** Returns the backends that serve several requests. A single request may still follow the previous test's route. */
  const respondingBackends = async (): Promise<string> => {
    const ids = new Set<string>();
    for (let turn = 0; turn < 8; turn += 1) ids.add(idOf(await send()));
    return [...ids].toSorted().join(" ");
  };
  const subsets = {
    v1: { Filter: "Service.Meta.version == 1" },
    v2: { Filter: "Service.Meta.version == 2" },
  };
  const resolver = { Kind: "service-resolver", Name: "db" };

  beforeAll(async () => {
    await mesh.startAgent();
    for (const name of ["db", "spare"]) await mesh.api("/config", defaults(name));
    await mesh.add({
      name: "web",
      upstreams: ["db", "echo", "db:main", "db:admin", "db:absent", "echo:admin"],
    });
    await mesh.add({ name: "db", id: "db1", meta: { version: "1" }, ports: ["admin"] });
    await mesh.add({ name: "db", id: "db2", meta: { version: "2" } });
    await mesh.add({ name: "spare" });
    await mesh.add({ name: "echo", isEcho: true, ports: ["admin"] });
    await mesh.until(send, isAnswer);
  }, 300_000);
  afterAll(() => mesh[Symbol.asyncDispose](), 60_000);

  test("uses mutual TLS", async () => {
    const response = await mesh.until(send, isAnswer);
    expect(response).toMatchObject({ caller: expect.stringMatching(/URI=spiffe:.*\/svc\/web/u) as string });
  });

  test(
    "reaches the named ports of a service, only at the instances that have them",
    async () => {
      const reached = { "db:main": "db1", "db:admin": "db1:admin", "echo:admin": "echo:admin" };
      for (const [upstream, id] of Object.entries(reached)) {
        await mesh.until(() => mesh.call("web", upstream), isAnswer);
        for (let turn = 0; turn < 4; turn += 1) expect(idOf(await mesh.call("web", upstream))).toBe(id);
      }
      expect(await mesh.call("web", "db:absent")).toBe("503 no healthy upstream");
    },
    timeoutMs,
  );

  test(
    "denies and allows traffic by intention, on open connections too",
    async () => {
      // If the listener were replaced, open connections would keep the old rules.
      const listeners = (): Promise<number> =>
        mesh.counter("db1", /listener_(?:modified|in_place_updated)$/u);
      const before = await listeners();
      const Sources = [{ Name: "web", Action: "deny" }];
      {
        await using closed = await mesh.entries({ Kind: "service-intentions", Name: "db", Sources });
        void closed;
        for (const upstream of ["db", "db:admin"])
          await mesh.until(
            () => mesh.call("web", upstream),
            (response) => response === "403 RBAC: access denied",
          );
      }
      await mesh.until(send, isAnswer);
      expect(await listeners()).toBe(before);
    },
    timeoutMs,
  );

  test(
    "leaves unmatched requests to the default policy despite a wildcard denial, until a final permission denies them",
    async () => {
      const Kind = "service-intentions";
      const health = { Action: "allow", HTTP: { PathExact: "/health" } };
      const fromWeb = (...Permissions: object[]) => ({
        Kind,
        Name: "db",
        Sources: [{ Name: "web", Permissions }],
      });
      const isDenied = (response: CallResult): boolean => response === "403 RBAC: access denied";
      {
        await using _closed = await mesh.entries({
          Kind,
          Name: "*",
          Sources: [{ Name: "*", Action: "deny" }],
        });
        await mesh.until(send, isDenied);
        await using _opened = await mesh.entries(fromWeb(health));
        await mesh.until(send, isAnswer);
        await mesh.api("/config", fromWeb(health, { Action: "deny", HTTP: { PathPrefix: "/" } }));
        await mesh.until(send, isDenied);
        await mesh.until(() => send("/health"), isAnswer);
      }
      await mesh.until(respondingBackends, (ids) => ids === "db1 db2");
    },
    timeoutMs,
  );

  test(
    "routes requests by path and by header",
    async () => {
      const Destination = { ServiceSubset: "v2" };
      const Routes = [{ PathPrefix: "/new" }, { Header: [{ Name: "x-try", Exact: "2" }] }].map((HTTP) => ({
        Match: { HTTP },
        Destination,
      }));
      await using entries = await mesh.entries(
        { ...resolver, Subsets: subsets, DefaultSubset: "v1" },
        { Kind: "service-router", Name: "db", Routes },
      );
      void entries;
      await mesh.until(
        async () => {
          const responses = [await send("/new/1"), await send("/old"), await send("/", { "x-try": "2" })];
          return responses.map(idOf).join(" ");
        },
        (ids) => ids === "db2 db1 db2",
      );
    },
    timeoutMs,
  );

  test(
    "splits requests between subsets",
    async () => {
      const Splits = [
        { Weight: 75, ServiceSubset: "v1" },
        { Weight: 25, Service: "spare" },
      ];
      await using entries = await mesh.entries(
        { ...resolver, Subsets: subsets },
        { Kind: "service-splitter", Name: "db", Splits },
      );
      void entries;
      await mesh.until(send, (response) => idOf(response) === "spare");
      const ids = new Set<string>();
      for (let turn = 0; turn < 40; turn += 1) ids.add(idOf(await send()));
      expect(ids).toEqual(new Set(["db1", "spare"]));
    },
    timeoutMs,
  );

  test(
    "fails over to another service while no instance is healthy, and fails back",
    async () => {
      await using entries = await mesh.entries({ ...resolver, Failover: { "*": { Service: "spare" } } });
      void entries;
      const maintain = async (isOn: boolean): Promise<void> => {
        for (const id of ["db1", "db2"])
          await mesh.api(`/agent/service/maintenance/${id}-proxy?enable=${isOn}`, {});
      };
      await maintain(true);
      await mesh.until(respondingBackends, (ids) => ids === "spare");
      await maintain(false);
      await mesh.until(respondingBackends, (ids) => ids === "db1 db2");
    },
    timeoutMs,
  );

  test(
    "redirects to another service",
    async () => {
      {
        await using entries = await mesh.entries({ ...resolver, Redirect: { Service: "spare" } });
        void entries;
        await mesh.until(respondingBackends, (ids) => ids === "spare");
      }
      await mesh.until(respondingBackends, (ids) => ids === "db1 db2");
    },
    timeoutMs,
  );

  test(
    "keeps working when Envoy rejects a setting, and logs the reason",
    async () => {
      const Arguments = { ProxyType: "connect-proxy", Listener: "inbound", Script: "no Lua (" };
      const EnvoyExtensions = [{ Name: "builtin/lua", Arguments }];
      await mesh.api("/config", { ...defaults("db"), EnvoyExtensions });
      const refusal =
        /Envoy rejected a listener and keeps its previous configuration: .*script load error.*service_id=db1-proxy/u;
      await mesh.until(send, () => refusal.test(mesh.agentLog));
      expect(isAnswer(await send())).toBe(true);
      await mesh.api("/config", defaults("db"));
    },
    timeoutMs,
  );

  test(
    "reaches a service after its proxy restarts",
    async () => {
      await mesh.restartProxy("spare");
      await using entries = await mesh.entries({ ...resolver, Redirect: { Service: "spare" } });
      void entries;
      await mesh.until(send, (response) => idOf(response) === "spare");
    },
    timeoutMs,
  );

  describe("loses neither a request nor a connection", () => {
    /** Returns the errors seen by busy clients and by one long-lived connection while `act` runs. */
    async function lostDuring(act: () => Promise<void>): Promise<readonly string[]> {
      const lost: string[] = [];
      let isOver = false;
      const callers = Array.from({ length: 2 }, async () => {
        while (!isOver) {
          const response = await send();
          if (typeof response === "string") lost.push(response);
          // A TCP upstream has no pool, so this request needs a handshake.
          const status = await statusOver(mesh.connect("web", "echo:admin"), "/");
          if (status !== "200") lost.push(`new connection: ${status}`);
          await Bun.sleep(pauseMs);
        }
      });
      const connection = mesh.connect("web", "echo");
      connection.on("error", (error) => lost.push(error.message)).on("close", () => lost.push("closed"));
      await echoed(connection, "first");
      await act();
      isOver = true;
      await Promise.all(callers);
      await echoed(connection, "last");
      connection.removeAllListeners("close").destroy();
      return lost;
    }

    /** Also abandons a hung request, which makes Envoy close one pooled connection. */
    async function sendAndShrinkPool(): Promise<CallResult> {
      const hung = mesh.connect("web", "db");
      await once(hung, "connect");
      void statusOver(hung, "/", { "x-hang": "1" });
      return send().finally(() => hung.destroy());
    }

    test(
      "during root and leaf certificate rotation",
      async () => {
        await mesh.until(respondingBackends, (ids) => ids === "db1 db2");
        // Fills Envoy's pool. These connections keep the old certificate.
        await Promise.all(Array.from({ length: 16 }, () => send()));
        const before = certificateOf(await send());

        const lost = await lostDuring(async () => {
          const Config = { PrivateKeyType: "ec", PrivateKeyBits: 384 };
          await mesh.api("/connect/ca/configuration", { Provider: "consul", Config });
          // Leaf certificates rotate within 30 s, or immediately on request.
          for (const name of ["web", "db", "echo"]) await mesh.api(`/agent/connect/ca/leaf/${name}`);
          await mesh.until(sendAndShrinkPool, (response) => !["", before].includes(certificateOf(response)));
        });
        expect(lost).toEqual([]);
      },
      timeoutMs,
    );

    test(
      "during an agent restart, after which updates resume",
      async () => {
        const lost = await lostDuring(async () => {
          await mesh.killAgent();
          await mesh.startAgent();
          await mesh.api("/config", { ...resolver, Redirect: { Service: "spare" } });
          await mesh.until(send, (response) => idOf(response) === "spare");
        });
        expect(lost).toEqual([]);
        await mesh.api("/config/service-resolver/db", undefined, "DELETE");
      },
      timeoutMs,
    );
  });

  // These tests replace listeners, so they run last and open a connection per request.
  describe("applies the settings of Consul 1.17 and later", () => {
    /** Waits until both instances of `db`, which run different Envoys, give these status codes. */
    async function untilInbound(
      wanted: string,
      calls: (call: InboundCall) => readonly Promise<string>[],
    ): Promise<void> {
      for (const id of ["db1", "db2"]) {
        const call = await inboundCaller(mesh, "web", id);
        const statuses = async (): Promise<string> => (await Promise.all(calls(call))).join(" ");
        expect(await mesh.until(statuses, (found) => found === wanted)).toBe(wanted);
      }
    }
    const outbound = (path: string): Promise<string> => statusOver(mesh.connect("web", "db"), path);
    const permit = (...Permissions: readonly object[]): Promise<AsyncDisposable> =>
      mesh.entries({ Kind: "service-intentions", Name: "db", Sources: [{ Name: "web", Permissions }] });
    const denyAll = { Action: "deny", HTTP: { PathPrefix: "/" } };

    test(
      "normalizes paths before intentions match, unless the mesh entry disables it",
      async () => {
        await using rules = await permit({ Action: "allow", HTTP: { PathPrefix: "/public/" } }, denyAll);
        void rules;
        const paths = ["/public/a", "/public/../admin", "/public/%2e%2e/admin", "/public/..%2Fadmin"];
        const calls = (call: InboundCall): readonly Promise<string>[] => [
          ...paths.map((path) => call(path)),
          call("/public/a", { x_user: "1" }),
        ];
        await untilInbound("200 403 403 200 200", calls);
        const RequestNormalization = {
          InsecureDisablePathNormalization: true,
          PathWithEscapedSlashesAction: "REJECT_REQUEST",
          HeadersWithUnderscoresAction: "REJECT_REQUEST",
        };
        await mesh.api("/config", { Kind: "mesh", HTTP: { Incoming: { RequestNormalization } } });
        await untilInbound("200 200 200 400 400", calls);
        await mesh.api("/config/mesh/mesh", undefined, "DELETE");
      },
      timeoutMs,
    );

    test(
      "matches a part of a header, in any case",
      async () => {
        const Header = [{ Name: "x-role", Contains: "admin", IgnoreCase: true }];
        await using rules = await permit({ Action: "allow", HTTP: { Header } }, denyAll);
        void rules;
        await untilInbound("200 403", (call) =>
          ["a,ADMIN,b", "user"].map((role) => call("/", { "x-role": role })),
        );
      },
      timeoutMs,
    );

    test(
      "limits the request rate by path, and the size of headers",
      async () => {
        const Routes = [{ PathPrefix: "/login", RequestsPerSecond: 1 }];
        await mesh.api("/config", {
          ...defaults("db"),
          RateLimits: { InstanceLevel: { Routes } },
          MaxRequestHeadersKB: 2,
        });
        const burst = async (call: InboundCall, path: string): Promise<string> =>
          (await Promise.all([call(path), call(path), call(path)])).toSorted().at(-1) ?? "";
        await untilInbound("429 200 431", (call) => [
          burst(call, "//login"),
          burst(call, "/other"),
          call("/", { "x-large": "a".repeat(4_096) }),
        ]);
        await mesh.api("/config", defaults("db"));
      },
      timeoutMs,
    );

    test(
      "sends access logs to an OpenTelemetry collector",
      async () => {
        let received = "";
        const collector = createServer().on("stream", (stream) => {
          stream.on("error", () => undefined).on("data", (bytes: Buffer) => (received += bytes.toString()));
        });
        collector.on("session", (session) => session.on("error", () => undefined).unref());
        await once(collector.listen(0, "127.0.0.1"), "listening");
        const Config = {
          GrpcService: { Target: { URI: `127.0.0.1:${(collector.address() as AddressInfo).port}` } },
          BufferSizeBytes: 0,
          Body: "asked for %REQ(:PATH)%",
          Attributes: { status: "status %RESPONSE_CODE%" },
        };
        const EnvoyExtensions = [
          { Name: "builtin/otel-access-logging", Required: true, Arguments: { Config } },
        ];
        await mesh.api("/config", { ...defaults("db"), EnvoyExtensions });
        for (const id of ["db1", "db2"]) {
          const call = await inboundCaller(mesh, "web", id);
          await mesh.until(
            () => call(`/${id}`),
            () => received.includes(`asked for /${id}`),
          );
        }
        expect(received).toContain("status 200");
        await mesh.api("/config", defaults("db"));
        collector.close();
      },
      timeoutMs,
    );

    test(
      "authorizes outbound requests, and routes paths in any case",
      async () => {
        using judge = Bun.serve({
          port: 0,
          hostname: "127.0.0.1",
          fetch: ({ url }) => new Response("", { status: url.endsWith("/closed") ? 401 : 200 }),
        });
        const Config = { HttpService: { Target: { URI: `127.0.0.1:${judge.port}`, Timeout: "5s" } } };
        const extension = {
          Name: "builtin/ext-authz",
          Required: true,
          Arguments: { ListenerType: "outbound", Config },
        };
        const Match = { HTTP: { PathPrefix: "/old", CaseInsensitive: true } };
        await using rules = await permit({ Action: "allow", HTTP: { PathPrefix: "/new" } }, denyAll);
        await using entries = await mesh.entries(
          { Kind: "service-defaults", Name: "web", EnvoyExtensions: [extension] },
          { Kind: "service-router", Name: "db", Routes: [{ Match, Destination: { PrefixRewrite: "/new" } }] },
        );
        void [rules, entries];
        const statuses = async (): Promise<string> =>
          (await Promise.all(["/OLD", "/other", "/closed"].map(outbound))).join(" ");
        expect(await mesh.until(statuses, (found) => found === "200 403 401")).toBe("200 403 401");
      },
      timeoutMs,
    );

    test(
      "ejects an instance after consecutive gateway failures",
      async () => {
        const Script = 'function envoy_on_request(handle) handle:respond({[":status"] = "503"}, "") end';
        const EnvoyExtensions = [{ Name: "builtin/lua", Arguments: { Listener: "inbound", Script } }];
        await mesh.api("/config", { ...defaults("db"), EnvoyExtensions });
        await untilInbound("503", (call) => [call("/")]);
        const PassiveHealthCheck = {
          Consecutive5xx: 1_000,
          ConsecutiveGatewayFailure: 2,
          EnforcingConsecutiveGatewayFailure: 100,
        };
        const UpstreamConfig = { Defaults: { PassiveHealthCheck } };
        await using entries = await mesh.entries({ Kind: "service-defaults", Name: "web", UpstreamConfig });
        void entries;
        const ejected = async (): Promise<string> => {
          await outbound("/");
          return String(await mesh.counter("web", /ejections_enforced_consecutive_gateway_failure$/u));
        };
        expect(await mesh.until(ejected, (count) => count !== "0")).toBe("1");
        await mesh.api("/config", defaults("db"));
      },
      timeoutMs,
    );

    test(
      "negotiates only the configured curves",
      async () => {
        const only = { ECDHCurves: ["X25519MLKEM768"] };
        await mesh.api("/config", {
          Kind: "mesh",
          ValidateClusters: true,
          TLS: { Incoming: only, Outgoing: only },
        });
        await untilInbound("200 failed", (call) =>
          ["X25519MLKEM768", "X25519"].map((ecdhCurve) => call("/", {}, { ecdhCurve })),
        );
        const handshakes = async (): Promise<string> =>
          `${await outbound("/")} ${(await mesh.counter("web", /ssl\.curves\.X25519MLKEM768$/u)) > 0}`;
        await mesh.until(handshakes, (found) => found === "200 true");
      },
      timeoutMs,
    );
  });
});

const defaults = (Name: string): object => ({ Kind: "service-defaults", Name, Protocol: "http" });
const isAnswer = (response: CallResult): boolean => typeof response !== "string";
/** Returns the responding backend's id, or "" on failure. */
const idOf = (response: CallResult): string => (typeof response === "string" ? "" : response.id);

/** Returns the hash of the caller's certificate. */
const certificateOf = (response: CallResult): string =>
  typeof response === "string" ? "" : (/Hash=(\w+)/u.exec(response.caller)?.[1] ?? "");

/** Resolves when `text` is echoed. Rejects if the connection closes first. */
function echoed(connection: Socket, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    connection.once("data", (bytes) =>
      bytes.toString() === text ? resolve() : reject(new Error(`got ${bytes.toString()}`)),
    );
    connection.once("close", () => reject(new Error("closed")));
    connection.write(text);
  });
}
