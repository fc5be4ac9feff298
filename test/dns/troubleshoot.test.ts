/** `troubleshoot dns` through a client agent of two servers with ACLs. The tests share the cluster and run in order. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runFake, type FakeOutcome, type FakeReply } from "../../src/cli/testing/fake-host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";
import { ApiCaller } from "../support/api-caller.ts";

setDefaultTimeout(180_000);

const secret = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
const readAll = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }';
const readAgent = 'agent_prefix "" { policy = "read" }';
const cluster = new Cluster(loopbackNetwork(3));
const clientFile = join(cluster.folder, "client.json");
let servers: readonly ClusterAgent[];
let client: ClusterAgent;
let root: ApiCaller;
let dnsToken: string;

async function tokenWith(Name: string, Rules: string): Promise<string> {
  await root.json("PUT acl/policy", { Name, Rules });
  const caller = await root.withNewToken({ Policies: [{ Name }] });
  for (const agent of [...servers, client]) {
    await new ApiCaller({ httpUrl: agent.url }, caller.token).until("GET acl/token/self?stale", /^200/u);
  }
  return caller.token;
}

const useDnsToken = (Token: string): Promise<unknown> => root.json("PUT agent/token/dns", { Token });

async function configure(settings: object): Promise<void> {
  writeFileSync(clientFile, JSON.stringify(settings));
  await root.json("PUT agent/reload");
}

beforeAll(async () => {
  writeFileSync(clientFile, JSON.stringify({ dns_config: { soa: { min_ttl: 7 } } }));
  const start = (name: string, host: number, ...args: readonly string[]): ClusterAgent => {
    const tokens = `agent = "${secret}" ${name === "c1" ? "" : `initial_management = "${secret}"`}`;
    const shared = [
      `-retry-join=${cluster.network.address(1)}`,
      "-retry-interval=1s",
      `-hcl=acl { enabled = true default_policy = "deny" tokens { ${tokens} } }`,
      '-hcl=performance { rpc_hold_timeout = "1s" raft_multiplier = 3 }',
    ];
    return cluster.start({ name, host, args: [...shared, ...args] });
  };
  servers = [1, 2].map((host) => start(`s${host}`, host, "-server", "-bootstrap-expect=2"));
  const telemetry = '-hcl=telemetry { prometheus_retention_time = "1h" }';
  client = start("c1", 3, `-config-file=${clientFile}`, telemetry);
  root = new ApiCaller({ httpUrl: client.url }, secret);
  await root.until("GET health/node/c1", /serfHealth/u);

  await root.json("PUT namespace", { Name: "team" });
  const denied = 'service "payments" { policy = "deny" } node "vault" { policy = "deny" }';
  dnsToken = await tokenWith("dns", `${readAll} ${denied} namespace "team" { ${readAll} }`);
  await useDnsToken(dnsToken);
  await register("web", { Service: { Tags: ["v1"] } });
  await register("payments");
});

afterAll(() => cluster[Symbol.asyncDispose]());

interface Registration {
  readonly Node?: string;
  readonly Service?: object;
  readonly Check?: object;
  readonly ns?: string;
}

/** Resolves once both servers have the instance, since DNS reads from either. */
async function register(
  name: string,
  { Node = "ext", Service, Check, ns = "default" }: Registration = {},
): Promise<void> {
  const rows = {
    Service: { Service: name, Port: 80, ...Service },
    Check: Check && { Name: "c", Status: "critical", ...Check },
  };
  await root.json("PUT catalog/register", { Node, Address: "192.0.2.1" });
  await root.json(`PUT catalog/register?ns=${ns}`, { Node, SkipNodeUpdate: true, ...rows });
  await replicated();
}

async function replicated(): Promise<void> {
  const mark = crypto.randomUUID();
  await root.json("PUT kv/mark", mark);
  for (const { url } of servers)
    await new ApiCaller({ httpUrl: url }, secret).until("GET kv/mark?stale&raw", new RegExp(mark, "u"));
}

interface RunOptions {
  readonly token?: string;
  /** Replaces the agent's response. */
  readonly intercept?: (target: string) => FakeReply | undefined;
}

function run(line: string, { token = secret, intercept }: RunOptions = {}): Promise<FakeOutcome> {
  return runFake(["troubleshoot", "dns", ...line.split(" ")], {
    env: { CONSUL_HTTP_TOKEN: token },
    respond: async ({ target }) => {
      const replaced = intercept?.(target);
      if (replaced !== undefined) return replaced;
      const { status, text, headers } = await client.send(target, { headers: { "X-Consul-Token": token } });
      return {
        status,
        body: text,
        headers: Object.fromEntries([...headers].filter(([name]) => name.startsWith("x-"))),
      };
    },
  });
}

const rcodes: Readonly<Record<string, string>> = {
  ENOTFOUND: "NXDOMAIN",
  ESERVFAIL: "SERVFAIL",
  ENODATA: "NOERROR",
  EREFUSED: "REFUSED",
};

async function dig(
  name: string,
): Promise<{ readonly Rcode: string | undefined; readonly Resolves: boolean }> {
  const resolver = new Resolver({ timeout: 30_000, tries: 1 });
  resolver.setServers([`${client.address}:8600`]);
  try {
    return { Rcode: "NOERROR", Resolves: (await resolver.resolve4(name)).length > 0 };
  } catch (error) {
    return { Rcode: rcodes[(error as { code: string }).code], Resolves: false };
  }
}

interface Report {
  readonly Name: string;
  readonly Resolves: boolean;
  readonly Causes: readonly { readonly Kind: string }[];
}

/** Waits for these causes, and compares the verdict with a real query. Returns the text output. */
async function explain(name: string, kinds: readonly string[], options: RunOptions = {}): Promise<string> {
  let last = "";
  const report = await until(
    `${name} has the causes ${kinds.join()}`,
    async () => {
      const { stdout, stderr } = await run(`-format=json ${name}`, options);
      last = stdout + stderr;
      const found = JSON.parse(stdout) as Report;
      return found.Causes.map(({ Kind }) => Kind).join() === kinds.join() && found;
    },
    { explain: () => last, timeoutMs: 60_000 },
  );
  expect(report).toMatchObject(await dig(report.Name));
  const { exit, stdout } = await run(name, options);
  expect(exit).toBe(report.Resolves ? 0 : 2);
  return stdout;
}

describe("the name", () => {
  test("resolves", async () => {
    expect(await explain("v1.web.service.consul", [])).toBe(
      "v1.web.service.consul. (A) resolves: NOERROR\n    A 192.0.2.1\n\n" +
        "Name:  service web, tag v1, namespace default, datacenter dc1\nMatch: 1 instance\n",
    );
    expect(await explain("Ext.node.consul", [])).toEndWith("Match: the node ext\n");
    expect((await run("_web._v1.service.consul")).stdout).toContain(
      "(SRV) resolves: NOERROR\n    SRV 1 1 80 ext.node.dc1.consul.\n",
    );
  });

  test.each([
    ["web.services.consul", "invalid-name", "NXDOMAIN"],
    ["web.service.consol", "outside-domain", "REFUSED"],
    ["web.service.dc9.consul", "unknown-datacenter", "the datacenter dc9"],
    ["web.service.dc9.consul", "unknown-datacenter", "does not resolve: NXDOMAIN"],
    ["v2.web.service.consul", "wrong-tag", "Existing tags: v1"],
    ["http.port.web.service.consul", "wrong-tag", "tag or port"],
    ["paymnets", "misspelt", "A similar name is payments.\nNext:  Query payments.service.dc1.dc.consul."],
    ["exd.node.consul", "misspelt", "A similar name is ext."],
    ["nothing", "not-registered", "No service named nothing was found."],
    ["nothing", "not-registered", "Negative TTL: 7s"],
    ["web.connect.consul", "not-found", "connect lookup of web"],
    ["web.service.east.peer.consul", "not-found", "from the peer east"],
  ])("%s is %s", async (name, kind, text) => {
    expect(await explain(name, [kind])).toContain(text);
  });

  test.each([
    ["a..consul", "Invalid name"],
    ["1.2.0.192.in-addr.arpa", "Reverse lookups are not explained"],
    ["-type=MX web", 'Invalid type "MX"'],
  ])("%s is an error", async (line, text) => {
    expect(await run(line)).toMatchObject({ exit: 1, stdout: "", stderr: expect.stringContaining(text) });
  });

  test.each([
    "http://web.service.consul",
    "web.service.consul:8080",
    "web.service.consul/health",
    "web.service.consul:80/health",
    "jdbc:postgresql://me:hunter2@web.service.consul:5432/db?ssl",
    "web.service.consul\t",
  ])("%j is refused with the host to use", async (name) => {
    expect(await run(name)).toMatchObject({
      exit: 1,
      stdout: "",
      stderr: expect.stringMatching(/^NAME must be [^.]*\. Use: web\.service\.consul\n$/u),
    });
  });

  test("may have a tag with a colon or a slash", async () => {
    expect((await run("a:b/c.web.service.consul")).stdout).toContain("service web, tag a:b/c,");
  });

  test("has a dot, is the ID of an instance, or begins the ID of a node", async () => {
    await register("billing.v2", { Service: { ID: "primary-1" } });
    await root.json("PUT catalog/register", {
      Node: "other",
      Address: "192.0.2.9",
      ID: "dbdbdb1e-7a43-4b8e-9d21-3c6e8f0a1b57",
    });
    await replicated();
    expect(await explain("billing.v2.service.consul", ["dotted-name"])).toContain("billing.v2 is registered");
    expect(await explain("primary-1", ["instance-id"])).toContain("an instance of the service billing.v2");
    expect(await explain("dbdbdb.node.consul", [])).toContain("the node other, whose ID begins with dbdbdb");
  });

  test("is in another namespace, where the suggested one resolves", async () => {
    await register("cart", { ns: "team" });
    const suggested = "cart.service.team.ns.dc1.dc.consul.";
    expect(await explain("cart", ["wrong-namespace"])).toContain(`Query ${suggested}`);
    expect(await explain(suggested, [])).toContain("resolves");
  });

  test("is in another datacenter", async () => {
    const intercept = (target: string): FakeReply | undefined => {
      if (target.startsWith("/v1/catalog/datacenters")) return { body: '["dc1","dc2","dc3"]' };
      if (target.includes("dc=dc3"))
        return { status: 500, body: "Remote DC has no server currently reachable" };
      return target.startsWith("/v1/catalog/services?dc=dc2") ? { body: '{"faraway":[]}' } : undefined;
    };
    expect(await explain("faraway", ["wrong-datacenter"], { intercept })).toContain(
      "Query faraway.service.dc2.dc.consul.",
    );
  });

  test("has TXT records", async () => {
    const NodeMeta = { rack: "a", long: "é".repeat(200) };
    await root.json("PUT catalog/register", { Node: "described", Address: "192.0.2.1", NodeMeta });
    await replicated();
    expect((await run("-type=TXT described.node.consul")).stdout).toContain(
      `    TXT "long=${NodeMeta.long}"\n    TXT "rack=a"\n`,
    );
  });

  test("has only another address family, or is an alias of nothing", async () => {
    await register("six", { Service: { Address: "2001:db8::1" } });
    await explain("six", ["no-records"]);
    expect((await run("-type=aaaa six")).stdout).toContain("AAAA 2001:db8::1");
    await register("alias", { Service: { Address: "gone.service.consul" } });
    expect(await explain("alias", ["dangling-alias"])).toContain("troubleshoot dns gone.service.consul.");
    await register("outer", { Service: { Address: "db.example" } });
    expect(await run("outer")).toMatchObject({
      exit: 0,
      stdout: expect.stringContaining("has no address for that name.\nNext:  dig db.example.\n"),
    });
  });

  test("has more records than UDP or a_record_limit allow", async () => {
    for (const at of [1, 2, 3, 4, 5])
      await register("five", { Service: { ID: `f${at}`, Address: `192.0.2.${at}` } });
    expect(await explain("five", [])).toContain(
      "Match: 5 instances\nNote:  A UDP query without EDNS gets 3 of these 5",
    );
    await configure({ dns_config: { a_record_limit: 2 } });
    expect(await explain("five", [])).toEndWith("dns_config.a_record_limit, which is 2.\n");
    await configure({});
  });
});

describe("an instance", () => {
  test("is critical, in a namespace", async () => {
    await register("db", {
      ns: "team",
      Check: { ServiceID: "db", Output: "disk \u001B[2J full\nsecond line" },
    });
    expect(await explain("db.service.team.ns.consul", ["unhealthy"])).toContain(
      "Cause: The failing check c excludes db on ext: disk  [2J full\n" +
        "Next:  proconsul health service -datacenter=dc1 -namespace=team db\n",
    );
  });

  test("is critical while another resolves, or while a minimum healthy share keeps it", async () => {
    await register("half", { Check: { CheckID: "half", ServiceID: "half" } });
    await register("half", { Service: { ID: "half-2", Address: "192.0.2.2" } });
    expect(await explain("half", ["unhealthy"])).toMatch(
      /resolves.*\nNote: {2}The failing check half excludes half on/su,
    );
    await root.json("PUT health/floor/half", { MinHealthyPercent: 100 });
    expect(await explain("half", [])).toContain("A 192.0.2.1\n    A 192.0.2.2\n");
  });

  test("is named with what omits it: a check, its node's check or a setting", async () => {
    const warning = { CheckID: "a-slow", ServiceID: "m1", Status: "warning" };
    await register("mixed", { Service: { ID: "m1" }, Check: warning });
    await register("mixed", {
      Service: { ID: "m2" },
      Check: { ...warning, CheckID: "b-slow", ServiceID: "m2" },
    });
    await register("mixed", { Service: { ID: "m2" }, Check: { CheckID: "c-down", ServiceID: "m2" } });
    await register("mixed", { Node: "full", Service: { ID: "m3" }, Check: { CheckID: "disk" } });
    await register("mixed", { Service: { ID: "m4" } });
    await configure({ dns_config: { only_passing: true } });
    const text = await explain("mixed", ["unhealthy", "unhealthy", "unhealthy"]);
    await configure({});
    expect(text.split("\n").slice(4)).toEqual([
      "Match: 4 instances",
      "",
      "Note:  dns_config.only_passing excludes m1 on ext, since the check a-slow has the status warning.",
      "Note:  The failing check c-down excludes m2 on ext.",
      "Note:  The failing node check disk excludes m3 on full.",
      "Next:  proconsul health service -datacenter=dc1 mixed",
      "",
    ]);
  });

  test("is only counted beyond the first hundred", async () => {
    await register("many", { Node: "down", Check: { CheckID: "power" } });
    for (const first of [100, 200]) {
      const instance = (_: unknown, at: number): object => ({
        Service: { Verb: "set", Node: "down", Service: { ID: `m${first + at}`, Service: "many" } },
      });
      await root.json("PUT txn", Array.from({ length: 51 }, instance));
    }
    await replicated();
    const text = await explain(
      "many",
      Array.from({ length: 100 }, () => "unhealthy"),
    );
    expect(text).toContain(
      "m247 on down.\nCause: The failing node check power excludes m248 on down and 3 more.",
    );
  });

  test("is in maintenance", async () => {
    await root.json("PUT agent/service/register", { Name: "mail" });
    await root.json("PUT agent/service/maintenance/mail?enable=true&reason=upgrade");
    await root.until("GET health/service/mail", /upgrade/u);
    await replicated();
    expect(await explain("mail", ["maintenance"])).toMatch(
      /mail on c1: upgrade\n.*"maint -disable -service=mail" at the agent of c1/u,
    );
  });

  test("is drained", async () => {
    await register("cache");
    await root.json("PUT override/drain?force&service=cache&reason=disk");
    await replicated();
    expect(await explain("cache", ["drained"])).toContain("A drain excludes cache on ext: disk");
  });

  test("is on a failed node", async () => {
    // The leader may reap the node at any time, since gossip does not know it.
    await until("the node is named", async () => {
      await register("lost", { Node: "dead", Check: { CheckID: "serfHealth" } });
      return (await run("lost")).stdout.includes(
        "\nCause: The failing node check serfHealth excludes lost on dead",
      );
    });
    expect(await dig("lost.service.consul")).toMatchObject({ Rcode: "NXDOMAIN" });
  });

  test("was deregistered", async () => {
    await register("retired");
    await root.json("PUT catalog/deregister", { Node: "ext", ServiceID: "retired" });
    await replicated();
    expect(await explain("retired", ["deregistered"])).toMatch(
      /retired on ext was deregistered by .*, at 2/u,
    );
  });

  test("was registered again under another name, which is no deletion", async () => {
    await register("former", { Service: { ID: "kept" } });
    await register("successor", { Service: { ID: "kept" } });
    expect(await explain("former", ["not-registered"])).not.toContain("successor");
  });

  test("was deregistered before a page of other events, or before a restore", async () => {
    const event = (Index: number, Name: string, Operation = "delete"): object => ({
      Index,
      Name,
      Operation,
      ServiceID: Name,
      Node: "n",
      Time: `2026-01-0${Index}T00:00:00Z`,
    });
    const after = (newer: object): RunOptions => ({
      intercept: (target) => {
        if (!target.startsWith("/v1/activity")) return undefined;
        if (target.includes("after=")) return { body: JSON.stringify([event(1, "shop")]) };
        return { headers: { "x-proconsul-next": "2" }, body: JSON.stringify([newer]) };
      },
    });
    expect(await explain("shop", ["deregistered"], after(event(2, "shop-worker")))).toContain("shop on n");
    await explain("shop", ["not-registered"], after(event(2, "s1", "restore")));
  });

  test("was reaped", async () => {
    await root.json("PUT lease/register", { Service: { Name: "job" }, TTL: "1s", DeregisterAfter: "1s" });
    await root.until("GET activity?search=job+delete", /expired/u);
    await replicated();
    expect(await explain("job", ["reaped"])).toContain("was removed because its lease expired, at 2");
  });

  test("was refused by the servers", async () => {
    const owner = await root.withNewToken({ ServiceIdentities: [{ ServiceName: "late" }] });
    await owner.until("GET agent/services", /^200/u);
    // The agent still has the token in its cache.
    const { AccessorID } = await owner.json("GET acl/token/self");
    await new ApiCaller({ httpUrl: servers[0]?.url ?? "" }, secret).json(`DELETE acl/token/${AccessorID}`);
    await owner.json("PUT agent/service/register", { Name: "late" });
    expect(await explain("late", ["registration-refused", "not-registered"])).toContain(
      "the servers refused its last sync: ACL not found",
    );
    await explain("elsewhere", ["not-registered"]);
    await register("late", { Check: { CheckID: "late", ServiceID: "late" } });
    await explain("late", ["registration-refused", "unhealthy"]);
    await root.json("PUT agent/service/deregister/late");
  });
});

describe("a prepared query", () => {
  test("is missing", async () => {
    await explain("none.query.consul", ["query-missing"]);
  });

  test.each([
    ["q-team", { Service: "db", Namespace: "team" }, ["query-empty", "unhealthy"]],
    ["q-tags", { Service: "web", Tags: ["v9"] }, ["query-empty", "query-filter"]],
    ["q-hidden", { Service: "payments" }, ["token-denied"]],
    ["q-web", { Service: "web" }, []],
  ])("%s has the causes of its service", async (Name, Service, kinds) => {
    await root.json("POST query", { Name, Service });
    await replicated();
    await explain(`${Name}.query.consul`, kinds);
  });

  test("with a failover has only the causes of its own service", async () => {
    await root.json("POST query", {
      Name: "q-far",
      Service: { Service: "remote", Failover: { Datacenters: ["dc2"] } },
    });
    await replicated();
    expect(await explain("q-far.query.consul", ["query-empty", "not-registered"])).not.toContain("dc2");
  });

  test("has a token that was deleted", async () => {
    const { AccessorID, SecretID } = await root.json("PUT acl/token", {});
    await root.json("POST query", { Name: "q-own", Token: SecretID, Service: { Service: "web" } });
    await root.json(`DELETE acl/token/${AccessorID}`);
    await replicated();
    await explain("q-own.query.consul", ["query-token-deleted"]);
  });
});

describe("the DNS token", () => {
  test("may not read the service or the node", async () => {
    expect(await explain("payments", ["token-denied"])).toMatch(
      /It lacks service:read on payments: the policy dns has service "payments".*\n.*acl explain -accessor-id=\S+ service:read payments\n/u,
    );
    await register("safe", { Node: "vault" });
    expect(await explain("safe", ["token-denied"])).toContain("It lacks node:read on vault");
    expect(await explain("vault.node.consul", ["token-denied"])).toContain("ACLs hide the node vault");
  });

  test("is missing or deleted", async () => {
    await useDnsToken("");
    expect(await explain("web", ["token-missing"])).toContain("acl set-agent-token dns SECRET_ID");
    await useDnsToken("00000000-1111-4000-8000-000000000000");
    expect(await explain("web", ["token-deleted"])).toContain("SERVFAIL");
    await useDnsToken(dnsToken);
  });
});

describe("a restricted caller", () => {
  const names = [
    "secret",
    "secrel",
    "SECRET",
    "v1.secret.service.consul",
    "hideout.node.consul",
    "secret.service.team.ns.consul",
    "secret.virtual.consul",
    "secret.query.consul",
    "any-secret.query.consul",
    "mcp-server.ai.consul",
    "v2.shared.service.consul",
    "-type=SRV shared",
    "cased",
    "pointer",
  ];

  test("needs agent:read, and read access to the subject", async () => {
    const [noAgent, onlyAgent] = [
      await tokenWith("no-agent", readAll),
      await tokenWith("only-agent", readAgent),
    ];
    expect(await run("web", { token: noAgent })).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("'agent:read'"),
    });
    for (const [name, permission] of [
      ["web", "service"],
      ["ext.node.consul", "node"],
      ["q-web.query.consul", "query"],
    ] as const) {
      expect(await run(name, { token: onlyAgent })).toMatchObject({
        exit: 1,
        stderr: expect.stringContaining(`'${permission}:read'`),
      });
    }
  });

  test("gets identical bytes whether or not a hidden service exists", async () => {
    const denied = ["secret", "Cased"].map((name) => `service "${name}" { policy = "deny" }`).join(" ");
    const rules = `${readAgent} ${readAll} ${denied} node "hideout" { policy = "deny" } query_prefix "any-" { policy = "read" }`;
    const token = await tokenWith("restricted", rules);
    await root.json("POST query", {
      Name: "any-",
      Template: { Type: "name_prefix_match" },
      Service: { Service: "${name.suffix}" },
    });
    await register("shared");
    await register("pointer", { Service: { Address: "secret.service.consul" } });
    const outputs = async (): Promise<unknown> => {
      const lines = names.flatMap((name) => [name, `-format=json ${name}`]);
      const outcomes = await Promise.all(lines.map((line) => run(line, { token })));
      return outcomes.map(({ exit, stdout, stderr }) => ({ exit, stdout, stderr }));
    };
    const before = await outputs();

    await register("secret", { Service: { Tags: ["v1"], AI: { Role: "mcp-server" } } });
    await register("secret", { ns: "team" });
    await register("Cased");
    await register("shared", { Node: "hideout", Service: { Port: 81, Tags: ["v2"] } });
    await register("shared", { Node: "hideout", Service: { ID: "sick" }, Check: { ServiceID: "sick" } });
    await root.json("POST query", { Name: "secret", Service: { Service: "secret" } });
    await replicated();
    for (const name of [
      "secret.service",
      "cased.service",
      "any-secret.query",
      "pointer.service",
      "mcp-server.ai",
    ]) {
      expect(await dig(`${name}.consul`)).toMatchObject({ Resolves: true });
    }
    expect(await outputs()).toEqual(before);
    expect((await run("cased", { token })).stdout).toContain(
      "does not resolve to anything that your token may read",
    );
  });

  test("learns that the DNS token is the cause, but neither that token nor its rules", async () => {
    const token = await tokenWith("reader", `${readAgent} ${readAll}`);
    expect(await explain("payments", ["token-denied"], { token })).not.toMatch(/accessor|policy/u);
    const narrow = await tokenWith(
      "narrow",
      `${readAgent} service "payments" { policy = "read" } node_prefix "" { policy = "read" }`,
    );
    await explain("payments", ["token-denied"], { token: narrow });
    expect(JSON.parse((await run("-format=json payments", { token })).stdout)).toMatchObject({
      TokenAccessorID: "",
      IsPartial: false,
    });
  });
});

test("explaining counts in no DNS metric, while a query does", async () => {
  const counts = async (): Promise<string> => {
    const metrics = await root.send("GET agent/metrics?format=prometheus");
    return metrics.match(/^consul_dns_\w+_count.*/gmu)?.join() ?? "";
  };
  const before = await counts();
  expect(before).toContain("consul_dns_domain_query_count");
  for (const name of ["web", "nothing", "q-web.query.consul"]) await run(name);
  expect(await counts()).toBe(before);
  await dig("web.service.consul");
  expect(await counts()).not.toBe(before);
});

test("the agent logs each query with its result, at the debug level only", async () => {
  expect(client.output()).not.toContain("request served from client");
  await configure({ log_level: "debug" });
  await run("half");
  // A repeated query gets a retained answer.
  for (let round = 0; round < 4; round += 1) await dig("web.service.consul");
  await dig("payments.service.consul");
  await until("the log has the last query", () =>
    /name=payments.service.consul. type=A .*rcode=NXDOMAIN answers=0/u.test(client.output()),
  );
  const served = client.output().match(/agent.dns: request served from client: .*/gu);
  expect(served).toHaveLength(5);
  expect(served?.[3]).toMatch(
    /name=web.service.consul. type=A latency=\S+ client=127\S+ client_network=udp rcode=NOERROR answers=1$/u,
  );
  expect(client.output()).toContain("ACLs hid results from the token of a DNS lookup");
});

test.each([
  ["Consul without its UI", ""],
  ["an older agent", "Invalid URL path: not a recognized HTTP API endpoint"],
])("%s cannot explain, and the command says so", async (_, body) => {
  expect(await run("web", { intercept: () => ({ status: 404, body }) })).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining(
      "This agent cannot explain DNS lookups: it runs Consul or an older Proconsul.",
    ),
  });
});

describe("in an outage", () => {
  test("stale answers continue without a leader, unless they are forbidden", async () => {
    await servers[1]?.end("SIGKILL");
    expect(await explain("web", ["no-leader"])).toMatch(
      /resolves.*It responds with stale data.\nNext: {2}proconsul operator diagnose/su,
    );
    await configure({ dns_config: { allow_stale: false } });
    expect(await explain("web", ["no-leader"])).toContain("SERVFAIL");
  });

  test("the cache responds without any server", async () => {
    await configure({ dns_config: { use_cache: true } });
    await explain("web", ["no-leader"]);
    await servers[0]?.end("SIGKILL");
    await until("the cache is named", async () =>
      (await run("web")).stdout.includes("responds from its cache"),
    );
    expect(await run("web")).toMatchObject({ exit: 0 });
    expect(await dig("web.service.consul")).toMatchObject({ Resolves: true });
  });
});
