import { expect, test } from "bun:test";
import { ignoredKeyWarnings, isIgnoredKey } from "./ignored-keys.ts";
import { newerKeys } from "./keys-newer.ts";
import { validateFiles } from "../load.ts";
import { withSetting } from "../settings.ts";
import { testHost, testLoad } from "../testing/kit.ts";

const load = (file: object): ReturnType<typeof testLoad> =>
  testLoad("-config-file f.json", { "f.json": file });
const loadHcl = (text: string): ReturnType<typeof testLoad> =>
  testLoad("-config-file f.hcl", { "f.hcl": text });
const bootstrap = (...entries: object[]): ReturnType<typeof testLoad> =>
  load({ config_entries: { bootstrap: entries } });

const samples = { string: "s3cret", bool: false, duration: "30s", int: 7, object: { token: "s3cret" } };

test("the agent and validate give the same warning for each ignored key, without its value", () => {
  for (const [path, type] of newerKeys.filter(([key]) => isIgnoredKey(key))) {
    const file = withSetting({ data_dir: "/data" }, path, samples[type]);
    const warnings = ignoredKeyWarnings(load(file).config);
    expect(warnings).toEqual([
      expect.stringContaining(`"${path}" has no effect in this version. In Consul, it `),
    ]);
    expect(warnings[0]).not.toContain("s3cret");
    expect(validateFiles(testHost({ "f.json": file }), ["f.json"])).toEqual(warnings);
  }
});

test("the DNS token, key validation and the default for hostname verification take effect", () => {
  const defaults = { verify_server_hostname: true, ca_file: "ca.pem" };
  const { config, tokens } = load({
    acl: { tokens: { dns: "d" } },
    disable_kv_key_validation: false,
    tls: { defaults },
  });
  expect([tokens.dns, config.http.rejectsKeyTraversal]).toEqual(["d", true]);
  expect(config.tls.internalRpc).toMatchObject({ verifyServerHostname: true, verifyOutgoing: true });
  expect(config.tls.https).toMatchObject({ verifyServerHostname: false, verifyOutgoing: false });
  const overridden = load({ tls: { defaults, internal_rpc: { verify_server_hostname: false } } });
  expect(overridden.config.tls.internalRpc.verifyServerHostname).toBe(false);
  expect(load({}).config.http.rejectsKeyTraversal).toBe(true);
  expect(load({ disable_kv_key_validation: true }).config.http.rejectsKeyTraversal).toBe(false);
});

test("default_intention_policy is allow, deny or unset", () => {
  const policyOf = (default_intention_policy: string): unknown =>
    load({ default_intention_policy }).config.intentionPolicy;
  expect(["allow", "deny", ""].map(policyOf)).toEqual(["allow", "deny", undefined]);
  expect(() => policyOf("Deny")).toThrow('default_intention_policy must be "allow" or "deny", not "Deny"');
});

test("a service with several ports and an AI role keeps both", () => {
  const { config, warnings } = loadHcl(`service {
    name = "orders"
    ports = [{ name = "metrics" port = 9090 }, { name = "http" port = 8080 default = true }]
    ai { role = "inference-model" inference_model { protocol = "openai" defaults { temperature = 0.2 } } }
    locality { region = "eu" }
  }`);
  expect(config.services[0]).toMatchObject({
    Ports: [
      { Name: "metrics", Port: 9090 },
      { Name: "http", Port: 8080, Default: true },
    ],
    AI: { Role: "inference-model", InferenceModel: { Protocol: "openai", Defaults: { Temperature: 0.2 } } },
  });
  expect(warnings).toEqual([expect.stringContaining('"locality" has no effect')]);
});

const http = { name: "http", port: 80, default: true };

test.each([
  [{ port: 1, ports: [http] }, "Cannot set both Port and Ports"],
  [{ ports: [{ ...http, name: "" }] }, "Ports.Name cannot be empty"],
  [{ ports: [{ ...http, port: 0 }] }, "Ports.Port must be non-zero"],
  [{ ports: [{ ...http, port: 80_800 }] }, "must be between 0 and 65535"],
  [{ ports: [http, http] }, "has to be unique"],
  [{ ports: [http, { ...http, name: "b" }] }, "only one port"],
  [{ ports: [{ ...http, default: false }] }, "must be marked as Default"],
  [{ ports: [http], socket_path: "/a" }, "Cannot set both SocketPath and Ports"],
  [{ ai: { role: "oracle" } }, "AI.Role must be one of"],
])("rejects the service %j", (service, message) => {
  expect(() => load({ service: { name: "a", ...service } })).toThrow(message);
});

test("bootstrap entries keep their newer fields, and Enterprise kinds are skipped", () => {
  const { config, warnings } = loadHcl(`config_entries { bootstrap = [
    { kind = "mesh"
      http { sanitize_x_forwarded_client_cert = true  incoming { request_normalization { merge_slashes = true } } } },
    { kind = "rate-limit" name = "global" },
    { kind = "file-system-certificate" name = "c" certificate = "/c" private_key = "/k" },
    { Kind = "service-defaults" Name = "web" Protocol = "http"
      UpstreamConfig { Overrides = [{ Name = "db" PassiveHealthCheck { MaxFailures = 3 Consecutive5xx = 2 } }] } },
  ] }`);
  expect(config.configEntries).toMatchObject([
    { HTTP: { SanitizeXForwardedClientCert: true } },
    { Certificate: "/c", PrivateKey: "/k" },
    { Protocol: "http", UpstreamConfig: { Overrides: [{ PassiveHealthCheck: { MaxFailures: 3 } }] } },
  ]);
  expect(warnings).toEqual([expect.stringContaining('[1]: "rate-limit" has no effect')]);
});

test("a bootstrap entry is rejected if dropping a field would change whom it admits", () => {
  const intentions = (IgnoreCase: boolean): object => ({
    Kind: "service-intentions",
    Name: "db",
    Sources: [
      {
        Name: "web",
        Permissions: [{ Action: "deny", HTTP: { Header: [{ Name: "x", Exact: "a", IgnoreCase }] } }],
      },
    ],
  });
  expect(bootstrap(intentions(true)).config.configEntries).toMatchObject([intentions(true)]);
  expect(bootstrap(intentions(false)).warnings).toEqual([]);
  const Listeners = [{ Name: "a", Port: 1, Protocol: "http" }];
  const gateway = { Kind: "api-gateway", Name: "g", Listeners, TLS: { Enabled: true } };
  expect(bootstrap(gateway).config.configEntries).toMatchObject([gateway]);
  expect(() => bootstrap({ ...gateway, ExtAuthz: { Enabled: true } })).toThrow("Enterprise");
  expect(() => bootstrap({ Kind: "mesh", ValidateCluster: true })).toThrow("invalid config key");
});

test("HTTP timeouts and certificate monitoring take effect, and a timeout below its minimum is raised", () => {
  const { config, warnings } = load({
    http_config: { read_timeout: "30s", read_header_timeout: "2s", write_timeout: "-1s", idle_timeout: "1s" },
    enable_xds_load_balancing: false,
    telemetry: { certificate: { enabled: false, warning_threshold_days: 30 } },
  });
  expect(config.http.timeouts).toEqual({
    readMs: 30_000,
    readHeaderMs: 2_000,
    writeMs: undefined,
    idleMs: 10_000,
  });
  expect(config.telemetry.certificate).toEqual({ isEnabled: false, warningDays: 30 });
  expect(config.limits.balancesXds).toBe(false);
  expect(warnings).toEqual(["http_config.idle_timeout is below its minimum: using 10s"]);
  expect(ignoredKeyWarnings(config)).toEqual([]);
});

test("curves are inherited from tls.defaults, and validated", () => {
  const defaults = { tls_ecdh_curves: "X25519MLKEM768, P-256" };
  const { tls } = load({ tls: { defaults, https: { tls_ecdh_curves: "" } } }).config;
  expect([tls.grpc.ecdhCurves, tls.https.ecdhCurves]).toEqual([["X25519MLKEM768", "P-256"], []]);
  expect(() => load({ tls: { grpc: { tls_ecdh_curves: "P-1" } } })).toThrow(
    "tls.grpc.tls_ecdh_curves: no matching",
  );
  expect(() => load({ tls: { defaults: { ...defaults, tls_min_version: "TLSv1_1" } } })).toThrow(
    "TLSv1_2 or later",
  );
});
