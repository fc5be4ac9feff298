import { describe, expect, test } from "bun:test";
import { runFake, type FakeReply, type FakeWorld, type SentRequest } from "../../testing/fake-host.ts";

const proxy = {
  Kind: "connect-proxy",
  ID: "web-sidecar-proxy",
  Service: "web-sidecar-proxy",
  Datacenter: "dc1",
  Proxy: { DestinationServiceName: "web", DestinationServiceID: "web", Config: {} },
};
const self = { xDS: { Ports: { Plaintext: 8502, TLS: 8503 } } };

function agent({ method, target }: SentRequest): FakeReply {
  const [path] = target.split("?");
  if (method === "PUT") return { body: "" };
  if (path === "/v1/agent/services") return { body: JSON.stringify({ a: proxy }) };
  if (path === "/v1/agent/self") return { body: JSON.stringify(self) };
  if (path?.startsWith("/v1/agent/service/") === true) return { body: JSON.stringify(proxy) };
  if (path === "/v1/acl/token/self") return { status: 401, body: "ACL support disabled" };
  return { status: 404, body: "" };
}

const children: FakeWorld["child"] = () => ({ ended: Promise.resolve({ kind: "exit", code: 0 }) });

test("finds the sidecar and points Envoy at the agent's gRPC port", async () => {
  const { exit, stdout, stderr } = await runFake(["connect", "envoy", "-sidecar-for", "web", "-bootstrap"], {
    respond: agent,
  });
  expect([exit, stderr]).toEqual([0, ""]);
  const made = JSON.parse(stdout) as { readonly node: object };
  expect(made.node).toMatchObject({ id: "web-sidecar-proxy", cluster: "web" });
  expect(stdout).toContain('"port_value": 8502');
});

describe("-sidecar-for beside a proxy with another destination name", () => {
  const other = { ...proxy, Proxy: { ...proxy.Proxy, DestinationServiceName: "other" } };
  const run = (proxies: readonly object[]): ReturnType<typeof runFake> => {
    const rows = [{ ID: "web", Service: "web" }, ...proxies];
    const body = JSON.stringify(Object.fromEntries(rows.entries()));
    return runFake(["connect", "envoy", "-sidecar-for", "web", "-bootstrap"], {
      respond: (sent) => (sent.target.startsWith("/v1/agent/services") ? { body } : agent(sent)),
    });
  };

  test.each([
    ["web-sidecar-proxy", [{ ...other, ID: "foreign" }, proxy]],
    ["web-sidecar-proxy", [{ ...other, ID: "foreign" }, other]],
    ["own", [other, { ...proxy, ID: "own" }]],
  ])("chooses %s", async (id, proxies) => {
    expect(JSON.parse((await run(proxies)).stdout)).toMatchObject({ node: { id } });
  });

  test("names the ignored proxy if there is no other", async () => {
    const { exit, stderr } = await run([{ ...other, ID: "foreign" }]);
    expect(exit).toBe(1);
    expect(stderr).toContain("start only with -proxy-id: foreign");
  });
});

test("uses the gRPC TLS port when a CA is configured", async () => {
  const { stdout } = await runFake(["connect", "envoy", "-proxy-id", "web-sidecar-proxy", "-bootstrap"], {
    respond: agent,
    env: { CONSUL_GRPC_CACERT: "ca.pem" },
    files: { "ca.pem": "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n" },
  });
  expect(stdout).toContain('"port_value": 8503');
  expect(stdout).toContain(String.raw`"inline_string": "-----BEGIN CERTIFICATE-----\nMAA=`);
});

describe("a TLS listener without a configured CA", () => {
  const run = (host: string, world: Partial<FakeWorld>): ReturnType<typeof runFake> =>
    runFake(["connect", "envoy", "-sidecar-for=web", "-bootstrap", `-grpc-addr=https://${host}:8503`], {
      respond: agent,
      ...world,
    });
  const files = { "/etc/ssl/cert.pem": "system roots", "own.pem": "own roots" };

  test.each([
    [{}, "system roots", ["IP_ADDRESS", "127.0.0.1"]],
    [{ SSL_CERT_FILE: "own.pem", CONSUL_TLS_SERVER_NAME: "a.example" }, "own roots", ["DNS", "a.example"]],
  ])("is verified by name with the system's roots, given %j", async (env, roots, [type, exact]) => {
    const { stdout } = await run("127.0.0.1", { files, env });
    expect(JSON.stringify(JSON.parse(stdout))).toContain(
      JSON.stringify({
        trusted_ca: { inline_string: roots },
        match_typed_subject_alt_names: [{ san_type: type, matcher: { exact } }],
      }),
    );
  });

  test("is refused if the system has no roots", async () => {
    const { exit, stdout, stderr } = await run("127.0.0.1", {});
    expect([exit, stdout]).toEqual([1, ""]);
    expect(stderr).toContain("No CA certificates were found");
  });

  test("is not verified with CONSUL_HTTP_SSL_VERIFY=false", async () => {
    const { stdout, stderr } = await run("127.0.0.1", { files, env: { CONSUL_HTTP_SSL_VERIFY: "false" } });
    expect(stdout).toContain("UpstreamTlsContext");
    expect(stdout).not.toContain("validation_context");
    expect(stderr).toContain("will not verify");
  });
});

test("execs Envoy with the pass-through options", async () => {
  const { exit, became } = await runFake(["connect", "envoy", "-sidecar-for", "web", "--", "-l", "debug"], {
    respond: agent,
    child: children,
    outputs: { "envoy --version": "envoy  version: 69958e4/1.40.2/Distribution/RELEASE/BoringSSL" },
    openPorts: [8502],
  });
  expect(exit).toBe(0);
  const [words = []] = became;
  expect(words.slice(0, 2)).toEqual(["envoy", "--config-path"]);
  expect(words.slice(3)).toEqual(["--disable-hot-restart", "--drain-strategy", "immediate", "-l", "debug"]);
});

test("explicit Envoy options override the defaults", async () => {
  const local = ["--drain-strategy", "gradual", "--restart-epoch", "1"];
  const { became } = await runFake(["connect", "envoy", "-sidecar-for", "web", "--", ...local], {
    respond: agent,
    child: children,
    outputs: { "envoy --version": "envoy  version: 69958e4/1.40.2/Distribution/RELEASE/BoringSSL" },
    openPorts: [8502],
  });
  expect(became[0]?.slice(3)).toEqual(local);
});

test("a gateway is registered first", async () => {
  const words = [
    "connect",
    "envoy",
    "-gateway",
    "ingress",
    "-register",
    "-address",
    "10.0.0.5",
    "-bootstrap",
  ];
  const { sent } = await runFake([...words, "-bind-address", "public=0.0.0.0:443"], { respond: agent });
  const body = sent.find(({ method }) => method === "PUT")?.body ?? "";
  expect(JSON.parse(body)).toMatchObject({
    Kind: "ingress-gateway",
    ID: "ingress-gateway",
    Port: 8443,
    Proxy: { Config: { envoy_gateway_bind_addresses: { public: { Address: "0.0.0.0", Port: 443 } } } },
    Check: { TCP: "10.0.0.5:8443" },
  });
});

test.each([
  [[], "No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required"],
  [["-sidecar-for", "nope"], "No sidecar proxy registered for nope"],
  [["-gateway", "iron"], "Gateway must be one of: api, terminating, mesh, or ingress"],
  [["-register", "-sidecar-for", "web"], "Auto-Registration can only be used for gateways"],
  [["-gateway", "mesh", "-register", "-address", "10.0.0.5"], "will not be bindable"],
  [["-sidecar-for", "web", "-admin-bind", "19000"], '"19000" is not HOST:PORT'],
  [["-sidecar-for", "web"], "Couldn't get envoy version"],
])("%j is refused", async (words, reason) => {
  const { exit, stderr } = await runFake(["connect", "envoy", ...words], {
    respond: agent,
    openPorts: [8502],
  });
  expect([exit, stderr]).toEqual([1, expect.stringContaining(reason)]);
});

test.each([
  [[], "-service or -proxy-id must be specified"],
  [["-service", "web", "-upstream", "db"], "Upstream value should be name:addr"],
  [["-service", "web", "-listen", "127.0.0.1:1"], "-service-addr must be specified with -listen"],
  [["-service", "web", "-log-level", "loud"], "Invalid log level: loud"],
  [["web"], "Should have no non-flag arguments"],
])("connect proxy %j is refused", async (words, reason) => {
  const { exit, stderr } = await runFake(["connect", "proxy", ...words], { respond: agent });
  expect([exit, stderr]).toEqual([1, expect.stringContaining(reason)]);
});
