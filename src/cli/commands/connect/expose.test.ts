import { expect, test } from "bun:test";
import { runFake, type FakeOutcome, type FakeReply, type SentRequest } from "../../testing/fake-host.ts";

type Step = "read entry" | "write entry" | "read intention" | "match intentions" | "write intention";

interface Cluster {
  /** Fields of the gateway's entry, if it exists. */
  readonly entry?: object;
  /** Intentions for `web` by source, highest precedence first. */
  readonly intentions?: Readonly<Record<string, object>>;
  readonly replies?: Readonly<Partial<Record<Step, FakeReply>>>;
}

interface Outcome extends FakeOutcome {
  readonly entries: readonly Readonly<Record<string, unknown>>[];
  readonly intentions: readonly unknown[];
}

const flags = ["-ingress-gateway=in", "-service=web", "-port=80"];
const http = [...flags, "-protocol=http"];
const gateway = { Kind: "ingress-gateway", Name: "in" };
const httpRules = { Action: "", Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/public" } }] };
const denied = { status: 403, body: "Permission denied" };
const entryLine = 'Successfully updated config entry for ingress service "in"\n';
const intentionLine = 'Successfully set up intention for "in" -> "web"\n';

const queryOf = ({ target }: SentRequest): URLSearchParams => new URLSearchParams(target.split("?")[1]);
const json = (value: unknown): FakeReply => ({ body: JSON.stringify(value) });

function stepOf({ method, target }: SentRequest): Step {
  if (target.startsWith("/v1/config")) return method === "GET" ? "read entry" : "write entry";
  if (target.includes("/match")) return "match intentions";
  return method === "GET" ? "read intention" : "write intention";
}

function reply({ entry, intentions = {} }: Cluster, request: SentRequest): FakeReply {
  const rows = Object.entries(intentions).map(([source, fields]) => {
    const [SourceName, SourceNS = "default"] = source.split("/").reverse();
    return { SourceName, SourceNS, DestinationName: "web", SourceType: "consul", Precedence: 9, ...fields };
  });

  const step = stepOf(request);
  if (step === "match intentions") return json({ web: rows });
  if (step === "read entry") {
    const isFound = entry !== undefined && request.target.split("?")[0] === "/v1/config/ingress-gateway/in";
    return isFound ? json({ ...gateway, ModifyIndex: 7, ...entry }) : { status: 404, body: "not found" };
  }
  if (step !== "read intention") return json(true);

  const source = queryOf(request).get("source") ?? "";
  if (source.startsWith("*/")) return { status: 400, body: "Consul reads no wildcard namespace" };
  const found = rows[Object.keys(intentions).indexOf(source)];
  return found === undefined ? { status: 404, body: "Intention not found" } : json(found);
}

async function expose(argv: readonly string[], cluster: Cluster = {}): Promise<Outcome> {
  const outcome = await runFake(["connect", "expose", ...argv], {
    respond: (request) => cluster.replies?.[stepOf(request)] ?? reply(cluster, request),
  });
  const bodies = (step: Step): Outcome["entries"] =>
    outcome.sent
      .filter((one) => stepOf(one) === step)
      .map(({ body }) => JSON.parse(body) as Outcome["entries"][0]);
  return { ...outcome, entries: bodies("write entry"), intentions: bodies("write intention") };
}

const writeTargets = ({ sent }: Outcome): readonly string[] =>
  sent.filter(({ method }) => method !== "GET").map(({ method, target }) => `${method} ${target}`);

test.each([[flags], [["-ingress-gateway=default/in", "-service=default/default/web", "-port=80"]]])(
  "creates a gateway and its intention for %j",
  async (argv) => {
    const outcome = await expose(argv);

    expect(outcome).toMatchObject({ exit: 0, stderr: "" });
    expect(outcome.entries).toEqual([
      { ...gateway, Listeners: [{ Port: 80, Protocol: "tcp", Services: [{ Name: "web" }] }] },
    ]);
    expect(outcome.intentions).toEqual([{ Action: "allow" }]);
    expect(writeTargets(outcome)).toEqual([
      "PUT /v1/config?cas=0",
      "PUT /v1/connect/intentions/exact?destination=web&source=in",
    ]);
  },
);

test("prints Consul's status lines", async () => {
  expect((await expose(flags)).stdout).toBe(entryLine + intentionLine);

  const again = await expose(flags, { intentions: { in: { Action: "allow" } } });
  expect(again).toMatchObject({ exit: 0, stderr: "", intentions: [] });
  expect(again.stdout).toBe(`${entryLine}Intention already exists for "in" -> "web"\n`);
});

test("keeps an intention that spells the service in another case", async () => {
  const outcome = await expose(flags, { intentions: { in: { Action: "allow", DestinationName: "WEB" } } });
  expect(outcome).toMatchObject({ exit: 0, intentions: [] });
});

test.each([
  [["-ingress-gateway=in", "-port=80"], /-service/u],
  [["-service=web", "-port=80"], /-ingress-gateway/u],
  [["-ingress-gateway=in", "-service=web"], /-port/u],
  [[...flags, "-service=default/"], /-service/u],
  [[...flags, "-service=team/web"], /namespace/u],
  [[...flags, "-service=part/default/web"], /namespace|partition/u],
  [[...flags, "-ingress-gateway=team/in"], /namespace/u],
  [[...flags, "-service=default/default/default/web"], /service/u],
  [[...flags, "-ingress-gateway=default/default/default/in"], /gateway/u],
])("refuses %j before any request", async (argv, problem) => {
  const outcome = await expose(argv);
  expect(outcome).toMatchObject({ exit: 1, stdout: "", sent: [] });
  expect(outcome.stderr).toMatch(problem);
});

test.each<[string[], Cluster]>([
  [["-service=default/web"], { entry: { Namespace: "team" } }],
  [["-ingress-gateway=default/in"], { entry: { Namespace: "team" } }],
  [["-service=default/web", "-namespace=team"], {}],
])("refuses %j, which names another namespace than the gateway's", async (more, cluster) => {
  const outcome = await expose([...flags, ...more], cluster);
  expect([outcome.exit, writeTargets(outcome)]).toEqual([1, []]);
  expect(outcome.stderr).toContain("namespace");
});

test("sends the datacenter and the namespace with every request", async () => {
  const { exit, sent } = await expose([...flags, "-datacenter=dc2", "-namespace=team"]);
  const scopes = sent.map((one) => `${queryOf(one).get("dc")} ${queryOf(one).get("ns")}`);
  expect([exit, ...new Set(scopes)]).toEqual([0, "dc2 team"]);
});

test("keeps the gateway's other listeners, services and unknown fields", async () => {
  const other = { Port: 81, Protocol: "tcp", Services: [{ Name: "web" }], Future: 1 };
  const listener = { Port: 80, Protocol: "http", Services: [{ Name: "api", Future: 2 }], Future: 3 };
  const entry = { Meta: { team: "a" }, Future: 4, Listeners: [listener, other] };
  const Hosts = ["a.example", "b.example"];
  const argv = [...http, ...Hosts.map((host) => `-host=${host}`)];

  const joined = await expose(argv, { entry });
  const Services = [...listener.Services, { Name: "web", Hosts }];
  expect(joined.entries).toMatchObject([
    { ...gateway, ...entry, Listeners: [{ ...listener, Services }, other] },
  ]);
  expect(writeTargets(joined)).toContain("PUT /v1/config?cas=7");

  const added = await expose([...argv, "-port=82"], { entry });
  const third = { Port: 82, Protocol: "http", Services: [{ Name: "web", Hosts }] };
  expect(added.entries[0]?.["Listeners"]).toEqual([listener, other, third]);
});

test.each([{ Listeners: null }, { Listeners: [{ Port: 80, Protocol: "tcp", Services: null }] }])(
  "treats a null list as empty: %j",
  async (entry) => {
    const { entries } = await expose(flags, { entry });
    expect(entries[0]?.["Listeners"]).toEqual([{ Port: 80, Protocol: "tcp", Services: [{ Name: "web" }] }]);
  },
);

test.each([[[]], [["new.example"]]])("replaces only the hosts of an exposed service by %j", async (Hosts) => {
  const web = { Name: "web", TLS: { SDS: { CertResource: "a" } }, Future: 1 };
  const listener = { Port: 80, Protocol: "http", Services: [{ ...web, Hosts: ["old.example"] }] };
  const argv = [...http, ...Hosts.map((host) => `-host=${host}`)];
  const { exit, entries } = await expose(argv, { entry: { Listeners: [listener] } });

  const Services = [Hosts.length === 0 ? web : { ...web, Hosts }];
  expect([exit, entries[0]?.["Listeners"]]).toEqual([0, [{ ...listener, Services }]]);
});

test.each([
  { namespace: "", listed: "", isReplaced: true },
  { namespace: "", listed: "default", isReplaced: true },
  { namespace: "default", listed: "", isReplaced: true },
  { namespace: "", listed: "team", isReplaced: false },
  { namespace: "team", listed: "", isReplaced: true },
  { namespace: "team", listed: "team", isReplaced: true },
  { namespace: "team", listed: "default", isReplaced: false },
])("a gateway in '$namespace' replaces a namesake in '$listed': $isReplaced", async (given) => {
  const namesake = { Name: "web", Namespace: given.listed, Hosts: ["old.example"] };
  const listener = { Port: 80, Protocol: "http", Services: [namesake] };
  const outcome = await expose(http, { entry: { Namespace: given.namespace, Listeners: [listener] } });

  const Services = [...(given.isReplaced ? [] : [namesake]), { Name: "web" }];
  expect(outcome).toMatchObject({ exit: 0, stderr: "" });
  expect(outcome.entries[0]?.["Listeners"]).toEqual([{ ...listener, Services }]);
});

test("refuses a port that has another protocol", async () => {
  const outcome = await expose(flags, {
    entry: { Listeners: [{ Port: 80, Protocol: "grpc", Services: [] }] },
  });
  expect([outcome.exit, outcome.stdout, writeTargets(outcome)]).toEqual([1, "", []]);
  expect(outcome.stderr).toContain("80");
  expect(outcome.stderr).toContain("grpc");
});

test("keeps the description of a denial that it turns into an allow", async () => {
  const { intentions } = await expose(flags, {
    intentions: { in: { Action: "deny", Description: "ticket 7" } },
  });
  expect(intentions).toEqual([{ Action: "allow", Description: "ticket 7" }]);
});

// An allow for the gateway would lift the HTTP rules that apply to it.
test.each<[string, Record<string, object>, boolean]>([
  ["", { in: httpRules }, false],
  ["", { "*": httpRules }, false],
  ["", { "*/*": httpRules }, false],
  ["", { other: httpRules }, true],
  ["", { "team/*": httpRules }, true],
  ["team", { "team/*": httpRules }, false],
  ["", { "*": { ...httpRules, SourcePeer: "east" } }, true],
  ["", { "*": { Action: "allow", Description: "all" } }, true],
  ["", { "*": { Action: "deny" }, "*/*": httpRules }, true],
  ["", { in: { Action: "deny" }, "*": httpRules }, true],
])("a gateway in %p with the intentions %j gets an allow: %p", async (Namespace, intentions, isWritten) => {
  const outcome = await expose(http, { entry: { Namespace }, intentions });

  expect([outcome.exit, outcome.entries.length]).toEqual([0, 1]);
  expect(outcome.intentions).toEqual(isWritten ? [{ Action: "allow" }] : []);
  expect(outcome.stdout.includes(intentionLine)).toBe(isWritten);
  expect(outcome.stderr).toMatch(isWritten ? /^$/u : /HTTP/u);
});

test.each([
  ["allow", []],
  ["deny", [{ Action: "allow" }]],
])("a JWT requirement of all destinations, with the action %p, leads to %j", async (Action, written) => {
  const JWT = { Providers: [{ Name: "okta" }] };
  const outcome = await expose(http, { intentions: { "*": { DestinationName: "*", Action, JWT } } });

  expect([outcome.exit, outcome.intentions]).toEqual([0, written]);
  expect(outcome.stderr.includes("JWT")).toBe(written.length === 0);
});

test("keeps the HTTP rules for a new gateway in the token's namespace", async () => {
  const outcome = await expose(http, { intentions: { "team/*": { ...httpRules, DestinationNS: "team" } } });
  expect(outcome).toMatchObject({ exit: 0, intentions: [], stderr: expect.stringContaining("HTTP") });
});

test("adds an intention beside the gateway's allow for all destinations", async () => {
  const outcome = await expose(flags, { intentions: { in: { Action: "allow", DestinationName: "*" } } });
  expect(outcome.intentions).toEqual([{ Action: "allow" }]);
});

test("accepts the namespace of -namespace as a prefix, and a protocol in any case", async () => {
  const entry = { Namespace: "team", Listeners: [{ Port: 80, Protocol: "http" }] };
  const argv = [...flags, "-namespace=team", "-service=team/web", "-protocol=HTTP"];
  const { exit, entries } = await expose(argv, { entry });

  const Listeners = [{ Port: 80, Protocol: "http", Services: [{ Name: "web" }] }];
  expect([exit, entries[0]?.["Listeners"]]).toEqual([0, Listeners]);
});

test.each<[Step, FakeReply]>([
  ["read entry", denied],
  ["write entry", denied],
  ["write entry", json(false)],
  ["read intention", denied],
  ["match intentions", denied],
])("allows nothing if the request to %s gets %j", async (step, failure) => {
  // Either request can show the existing intentions.
  const steps = step.includes("intention") ? [step, "match intentions"] : [step];
  const outcome = await expose(flags, { replies: Object.fromEntries(steps.map((one) => [one, failure])) });

  expect(outcome).toMatchObject({ exit: 1, intentions: [] });
  expect(outcome.stderr).toMatch(failure === denied ? /Permission denied/u : /\S/u);
  if (step === "read entry") expect(outcome.entries).toEqual([]);
  if (step.includes("entry")) expect(outcome.stdout).not.toContain("Successfully");
});

test("reports the written entry if the intention is refused", async () => {
  const outcome = await expose(flags, { replies: { "write intention": denied } });
  expect(outcome).toMatchObject({ exit: 1, stdout: entryLine });
  expect(outcome.stderr).toContain("Permission denied");
});
