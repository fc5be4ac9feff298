/** Compares the validation of config entries with real Envoys: a write is rejected if and only if they refuse it. */
import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { envoyProblem } from "../../src/mesh/envoy-rules/entry.ts";
import { plainCommands } from "../../src/mesh/envoy-rules/format-string.ts";
import { extension, typed, type Message } from "../../src/mesh/envoy/proto.ts";
import { headerModifierFields } from "../../src/mesh/envoy/routes.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { entryFromJson } from "../../src/wire/structs/config/from-json.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { Daemon, eventually } from "../../tools/harness/programs.ts";

const program = haveEnvoy();

/** A setting as config entries, and as the fields of Envoy's connection manager. */
interface Sample {
  readonly name: string;
  readonly entries: readonly JsonObject[];
  readonly manager: Message;
}

const withRoute = (route: Message): Message => ({
  routeConfig: {
    virtualHosts: [
      {
        name: "all",
        domains: ["*"],
        routes: [{ match: { prefix: "/" }, directResponse: { status: 200 }, ...route }],
      },
    ],
  },
});

function header(key: string, value: string): Sample {
  const changes = { Set: { [key]: value } };
  const Services = [{ Name: "web", ResponseHeaders: changes }];
  return {
    name: `${key}: ${value.slice(0, 40)}`,
    entries: [
      { Kind: "http-route", Rules: [{ Filters: { Headers: [changes] } }] },
      {
        Kind: "http-route",
        Rules: [{ Services: [{ Name: "web", ResponseFilters: { Headers: [changes] } }] }],
      },
      { Kind: "service-router", Routes: [{ Destination: { RequestHeaders: changes } }] },
      { Kind: "service-splitter", Splits: [{ RequestHeaders: changes }] },
      { Kind: "ingress-gateway", Listeners: [{ Services }] },
    ],
    manager: withRoute({ requestHeadersToAdd: [{ header: { key, value } }] }),
  };
}

const removal = (name: string): Sample => ({
  name: `remove ${name}`,
  entries: [{ Kind: "http-route", Rules: [{ Filters: { Headers: [{ Remove: [name] }] } }] }],
  manager: withRoute({ requestHeadersToRemove: [name] }),
});

const pattern = (regex: string): Sample => ({
  name: regex,
  entries: [
    { Kind: "http-route", Rules: [{ Matches: [{ Path: { Match: "regex", Value: regex } }] }] },
    { Kind: "http-route", Rules: [{ Matches: [{ Query: [{ Name: "q", Match: "regex", Value: regex }] }] }] },
    { Kind: "service-router", Routes: [{ Match: { HTTP: { Header: [{ Name: "h", Regex: regex }] } } }] },
    { Kind: "service-intentions", Sources: [{ Permissions: [{ HTTP: { PathRegex: regex } }] }] },
  ],
  manager: withRoute({ match: { safeRegex: { regex } } }),
});

function keySet(name: string, keys: unknown): Sample {
  const inlineString = typeof keys === "string" ? keys : JSON.stringify({ keys });
  const type = "envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication";
  const filter = extension("jwt", type, { providers: { sso: { localJwks: { inlineString } } } });
  const router = extension("router", "envoy.extensions.filters.http.router.v3.Router");
  return {
    name,
    entries: [{ Kind: "jwt-provider", JSONWebKeySet: { Local: { JWKS: btoa(inlineString) } } }],
    manager: { ...withRoute({}), httpFilters: [filter, router] },
  };
}

const ec = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ format: "jwk" });
const okp = generateKeyPairSync("ed25519").publicKey.export({ format: "jwk" });
const rsa = generateKeyPairSync("rsa", { modulusLength: 2_048 }).publicKey.export({ format: "jwk" });
const values = [
  "100%",
  "100%%",
  "a%20b",
  "%2F%3A",
  "%REQ(x-a)%",
  "%REQ(x-a):9%%%",
  "%REQ%",
  "%req(a)%",
  "a\nb",
  "",
  "é",
];

const samples = [
  ...[...values, "%DOWNSTREAM_REMOTE_ADRESS%", "%START_TIME(%s.%3f)%", "a".repeat(16_385)].map((one) =>
    header("a", one),
  ),
  header("all", [...plainCommands].map((name) => `%${name}%`).join(" ")),
  ...["Host", ":path", "", "a\rb", "X-Host"].flatMap((name) => [header(name, "x"), removal(name)]),
  ...[
    "/(?!a).*",
    "(?<=a)b",
    String.raw`(a)\1`,
    "a{1001}",
    "[",
    "a++",
    String.raw`(?i)/\pL+(?P<n>\d{2})$`,
  ].map(pattern),
  keySet("PEM", "-----BEGIN PUBLIC KEY-----"),
  keySet("a bare key", JSON.stringify(ec)),
  keySet("an incomplete key", [{ kty: "RSA", n: rsa.n }]),
  keySet("an encryption key", [{ ...rsa, alg: "RSA-OAEP-256" }]),
  keySet("an unknown type", [{ kty: "AKP" }]),
  keySet("an unknown type beside a key", [{ kty: "AKP" }, ec]),
  ...[rsa, okp, { kty: "oct", k: "c2VjcmV0" }].map((key) => keySet(`${key.kty}`, [key])),
];

function listenerOf({ manager }: Sample, at: number): Message {
  const type = "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";
  return typed("envoy.config.listener.v3.Listener", {
    name: String(at),
    bindToPort: false,
    address: { socketAddress: { address: "127.0.0.1", portValue: at + 1 } },
    filterChains: [{ filters: [extension("http", type, { statPrefix: "test", ...manager })] }],
  });
}

test.skipIf(program === undefined)(
  "writes are rejected for the settings that Envoy refuses",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "envoy-"));
    using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
    const [path, port] = [join(folder, "listeners.json"), await freePortRun(1)];
    writeFileSync(path, JSON.stringify({ resources: samples.map(listenerOf) }));
    const config = JSON.stringify({
      node: { id: "test", cluster: "test" },
      admin: { address: { socketAddress: { address: "127.0.0.1", portValue: port } } },
      layeredRuntime: {
        layers: [{ name: "base", staticLayer: { "re2.max_program_size.error_level": 1_048_576 } }],
      },
      dynamicResources: { ldsConfig: { pathConfigSource: { path } } },
    });
    await using _envoy = new Daemon(program!, () => [
      "--disable-hot-restart",
      "--concurrency",
      "1",
      "--config-yaml",
      config,
    ]);
    const read = async (page: string): Promise<string> =>
      (await fetch(`http://127.0.0.1:${port}/${page}`)).text();
    await eventually(
      () => read("ready"),
      (text) => text.startsWith("LIVE"),
    );
    const loaded = new Set((await read("listeners")).split("\n").map((line) => line.split("::")[0]));
    const passes = (entry: JsonObject): boolean =>
      envoyProblem(entryFromJson({ Name: "n", ...entry })) === undefined;
    expect(samples.map(({ name, entries }) => [name, ...new Set(entries.map(passes))])).toEqual(
      samples.map(({ name }, at) => [name, loaded.has(String(at))]),
    );
  },
  60_000,
);

test("stored header changes that Envoy refuses are left out", () => {
  const RequestHeaders = { Add: { a: "100%", b: "1" }, Set: { Host: "x" }, Remove: [":path", "c"] };
  expect(headerModifierFields({ RequestHeaders, ResponseHeaders: null })).toEqual({
    requestHeadersToAdd: [{ header: { key: "b", value: "1" } }],
    requestHeadersToRemove: ["c"],
  });
});
