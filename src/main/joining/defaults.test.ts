import { expect, test } from "bun:test";
import { Settings, withSetting, type SettingTree } from "../../config/settings.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { areas } from "../../wire/api/table.ts";
import { AuditFilter } from "../../wire/audit/filter.ts";
import { canListen, nodeDefaults, type DefaultsPlan } from "./defaults.ts";

interface Run extends Partial<DefaultsPlan> {
  readonly user?: SettingTree;
  readonly previous?: Settings;
  readonly https?: boolean;
  readonly isFree?: boolean;
}

async function run({ user = {}, previous, https, isFree = true, ...plan }: Run = {}): Promise<Settings> {
  const machine = {
    account: undefined,
    dataDir: "/data",
    flags: { https },
    user: new Settings(user),
    previous: previous ?? new Settings({}),
    securityText: previous && "",
    probe: () => Promise.resolve(isFree),
  };
  const defaults = await nodeDefaults(machine, { isServer: false, ...plan }, { bind_addr: "10.0.0.1" });
  let tree: SettingTree = {};
  for (const [key, value] of Object.entries(defaults)) {
    if (value !== undefined) tree = withSetting(tree, key, value);
  }
  return new Settings(tree);
}

test.each<[Run, string | undefined]>([
  [{}, "127.0.0.1"],
  [{ user: { client_addr: "0.0.0.0" } }, "127.0.0.1"],
  [{ user: { client_addr: "127.0.0.2" } }, "127.0.0.2"],
  [{ isFree: false }, undefined],
  [{ isServer: true }, undefined],
  [{ user: { ports: { grpc: -1 } } }, undefined],
  [{ user: { ports: { grpc_tls: 8503 } } }, undefined],
  [{ user: { ports: { https: 8502 } } }, undefined],
  [{ user: { ports: { http: 18500 } } }, undefined],
])("with %j, gRPC listens on %p", async (input, host) => {
  const settings = await run(input);
  expect([settings.at("addresses.grpc"), settings.at("ports.grpc")]).toEqual([host, host && 8502]);
});

test("a taken port is detected", async () => {
  const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) =>
    connection.destroy(),
  );
  const isFree = await canListen("127.0.0.1", listener.address.port);
  await listener.close();
  expect([isFree, await canListen("127.0.0.1", 0)]).toEqual([false, true]);
});

test.each<Run>([
  {},
  { user: { audit: { enabled: false } } },
  { isServer: true, https: true, raftMultiplier: 3 },
  { isServer: true, https: true, user: { addresses: { https: "0.0.0.0" }, ports: { https: 443 } } },
])("a repeat without flags keeps the defaults of %j", async (input) => {
  const { isServer = false, user = {} } = input;
  const previous = await run(input);
  expect(await run({ isServer, user, previous, isFree: false })).toEqual(previous);
});

test.each([true, false])(
  "a machine that is already set up gains no new default (server: %p)",
  async (isServer) => {
    const { tree } = await run({ isServer, previous: new Settings({ audit: { enabled: true } }) });
    expect(JSON.stringify(tree)).not.toMatch(/grpc|https|endpoints|raft_multiplier/u);
  },
);

test.each<[Run, number | undefined]>([
  [{}, 1],
  [{ raftMultiplier: 5 }, 5],
  [{ raftMultiplier: 0 }, undefined],
  [{ user: { performance: { raft_multiplier: 2 } } }, undefined],
])("a server with %j writes the multiplier %p", async (input, wanted) => {
  expect((await run({ isServer: true, ...input })).at("performance.raft_multiplier")).toBe(wanted);
});

test("-https serves at the server's address, until -https=false", async () => {
  const previous = await run({ isServer: true, https: true });
  expect(previous.tree).toMatchObject({ addresses: { https: "10.0.0.1" }, ports: { https: 8501 } });
  expect(await run({ isServer: true, https: false, previous })).toEqual(await run({ isServer: true }));
  expect(await run({ https: true }).catch(String)).toContain("only for servers");
  const user = { ports: { https: -1 } };
  expect(await run({ isServer: true, https: true, user }).catch(String)).toContain("disables");
});

const extra = { extra: { path: "/x" } };

test.each([{ enabled: true, sink: extra }, { enabled: false }])(
  "the user's audit block %j replaces the default one only on a new machine",
  async (audit) => {
    const user = { audit };
    const previous = await run();
    expect((await run({ user })).at("audit")).toBeUndefined();
    expect((await run({ user, previous })).at("audit.sink")).toEqual(previous.at("audit.sink"));
  },
);

test.each<[SettingTree, string[]]>([
  [{ sink: extra }, ["extra", "failed_reads", "main"]],
  [{ enabled: true }, ["failed_reads", "main"]],
])("the user's audit block %j, which logs nothing alone, adds to the default one", async (audit, sinks) => {
  const user = { audit };
  const previous = await run({ user });
  const files = { "node.json": previous.tree, "user.json": user };
  const { config } = testLoad("-config-file node.json -config-file user.json", files);

  expect(config.audit?.map(({ name }) => name).sort()).toEqual(sinks);
  expect(await run({ user, previous })).toEqual(previous);
});

test("the audit log has every write and every failure once, and no successful poll", async () => {
  const { audit = [] } = testLoad("-config-file f.json", { "f.json": (await run()).tree }).config;
  const filters = audit.map((sink) => new AuditFilter(sink));
  const count = (method: string, path: string, status: string): number =>
    filters.filter(
      (one) => one.verdictOn({ operation: method, endpoint: path }) === "yes" && one.wantsStatus(status),
    ).length;
  for (const [path, operations] of areas.flatMap(({ paths }) => Object.entries(paths))) {
    for (const method of Object.keys(operations)) {
      const isPoll = method === "GET" && /^\/v1\/(?:health|catalog|status)\/(?!floor\/)/u.test(path);
      expect([path, count(method, path, "200"), count(method, path, "403")]).toEqual([
        path,
        isPoll ? 0 : 1,
        1,
      ]);
    }
  }
  expect(count("Join", "/Cluster.Join", "200")).toBe(1);
});
