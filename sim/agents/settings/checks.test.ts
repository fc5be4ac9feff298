import { expect, test } from "bun:test";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";

type Row = Readonly<Record<string, unknown>>;

/** Starts a cluster whose client agent has `config`, and whose agents all have `shared`. */
function start(config: Row, shared: Row = {}) {
  const cluster = new SimCluster({ config: shared });
  const { client } = cluster;
  client.setup = { config: { ...shared, ...config } };
  cluster.start().pass(5_000);
  const headers = { "x-consul-token": "root" };
  const send = (line: string, body?: object) =>
    cluster.run(() => http(client, line, { headers, ...(body && { body }) }));
  const stored = (id: string): Row | undefined =>
    (JSON.parse(send("GET /v1/health/state/any").text) as Row[]).find((row) => row["CheckID"] === id);
  const report = (note: string): unknown => {
    send(`PUT /v1/agent/check/pass/c?note=${note}`);
    cluster.pass(3_000);
    return stored("c")?.["Output"];
  };
  return { cluster, client, send, stored, report };
}
const check = { id: "c", name: "Ready", ttl: "1h" };

test("a check's fields reach the catalog with its token", () => {
  const acl = { enabled: true, default_policy: "deny", tokens: { initial_management: "root" } };
  const checks = [
    { ...check, notes: "n", status: "warning", service_id: "web", ttl: "20s", token: "root" },
    { ...check, id: "own", token: "root" },
    { ...check, id: "denied" },
  ];
  const { cluster, stored } = start({ service: { name: "web", token: "root" }, checks }, { acl });
  expect(stored("c")).toMatchObject({ Name: "Ready", Notes: "n", Status: "warning", ServiceID: "web" });
  expect([stored("own")?.["CheckID"], stored("denied")]).toEqual(["own", undefined]);
  cluster.pass(20_000);
  expect(stored("c")).toMatchObject({ Status: "critical" });
});

test.each([
  [{ check, check_output_max_size: 2 }, "ab ... (captured 2 of 4 bytes)"],
  [{ check: { ...check, output_max_size: 3 } }, "abc ... (captured 3 of 4 bytes)"],
  [{ check, discard_check_output: true }, ""],
])("output is cut or discarded with %j", (config, output) => {
  expect(start(config).report("abcd")).toBe(output);
});

test("new output waits for check_update_interval", () => {
  const { cluster, stored, report } = start({ check, check_update_interval: "10s" });
  expect([report("a"), report("b")]).toEqual(["a", "a"]);
  cluster.pass(15_000);
  expect(stored("c")).toMatchObject({ Output: "b" });
});

test("success_before_passing counts runs of the interval", () => {
  const { cluster, client, stored } = start({
    check: { name: "c", tcp: "localhost:81", interval: "3s", success_before_passing: 4 },
  });
  client.healthyPorts.add(81);
  cluster.pass(8_000);
  expect(stored("c")).toMatchObject({ Status: "critical" });
  cluster.pass(8_000);
  expect(stored("c")).toMatchObject({ Status: "passing" });
});

test("a critical service is deregistered, not before a minute", () => {
  const { cluster, stored } = start({
    service: { name: "web", check: { ...check, deregister_critical_service_after: "1s" } },
  });
  cluster.pass(40_000);
  expect(stored("c")).toBeDefined();
  cluster.pass(55_000);
  expect(stored("c")).toBeUndefined();
});

test.each([
  ["enable_script_checks", true],
  ["enable_local_script_checks", false],
])("%s allows scripts in files; by HTTP: %p", (key, isRemote) => {
  const { send, stored } = start({ [key]: true, check: { name: "c", args: ["true"], interval: "1m" } });
  expect(stored("c")).toMatchObject({ Type: "script" });
  const { status } = send("PUT /v1/agent/check/register", { Name: "d", Args: ["true"], Interval: "1m" });
  expect(status === 200).toBe(isRemote);
});

test("a sidecar's H2 ping uses TLS only if it has a TLS setting", () => {
  const { cluster, send, stored } = start({});
  const ping = { H2PING: "localhost:81", Interval: "1s" };
  const Checks = [
    { ...ping, CheckID: "a", TLSSkipVerify: true },
    { ...ping, CheckID: "b" },
  ];
  send("PUT /v1/agent/service/register", { Name: "web", Port: 80, Connect: { SidecarService: { Checks } } });
  cluster.pass(5_000);
  expect(stored("a")?.["Output"]).toEndWith("h2");
  expect(stored("b")?.["Output"]).toEndWith("h2c");
});

test("a gossip key excludes plaintext, unless both checks are off", () => {
  const encrypt = Buffer.alloc(32, 1).toString("base64");
  const { cluster, client, send } = start({
    encrypt,
    encrypt_verify_incoming: false,
    encrypt_verify_outgoing: false,
  });
  const join = (): number => send(`PUT /v1/agent/join/${cluster.leader.address}`).status;
  expect(join()).toBe(200);
  client.crash(true);
  client.setup = { config: { encrypt } };
  client.start();
  cluster.pass(5_000);
  expect(join()).toBe(500);
});

test("h2ping_use_tls turns off the TLS of a configured ping", () => {
  const ping = { name: "a", h2ping: "localhost:81", interval: "1s" };
  const { stored } = start({ checks: [ping, { ...ping, name: "b", h2ping_use_tls: false }] });
  expect(stored("a")?.["Output"]).toEndWith("h2");
  expect(stored("b")?.["Output"]).toEndWith("h2c");
});
