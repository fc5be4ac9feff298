import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { initCluster } from "../init.ts";
import { moveGeneratedAside } from "../machine.ts";
import { moveReplacedAside, requireFreeKeyPath } from "./operator-files.ts";
import { invited } from "../testing/cluster.ts";
import { TestMachine } from "../testing/machine.ts";

function init(machine: TestMachine): Promise<string> {
  machine.write("agent", "#!/bin/sh\nexec sleep 60\n", 0o700);
  return machine.outcome(
    initCluster(machine.context, { datacenter: undefined, restore: undefined, isEmpty: false }),
  );
}

function asideTexts(machine: TestMachine): readonly string[] {
  const names = readdirSync(machine.path("config"), { recursive: true, encoding: "utf8" });
  return names.filter((name) => name.includes(".aside-")).map((name) => machine.read(`config/${name}`));
}

function nameKey(machine: TestMachine): void {
  machine.write(
    "config/checks.json",
    JSON.stringify({ node_meta: { key: machine.path("config/tls/ca-key.pem") } }),
  );
}

test.each(["init", "join"])(
  "%s refuses a key that a setting names, and moves another aside",
  async (command) => {
    await using world = await invited("server");
    const { machine } = world;
    const run = (): Promise<string> => (command === "init" ? init(machine) : world.join());
    machine.write("config/tls/ca-key.pem", "the operator's key");

    nameKey(machine);
    expect(await run()).toContain("checks.json names");
    expect([machine.read("config/tls/ca-key.pem"), machine.has("data")]).toEqual([
      "the operator's key",
      false,
    ]);

    machine.remove("config/checks.json");
    expect(await run()).toContain("Moved the existing tls/ca-key.pem");
    expect(asideTexts(machine)).toEqual(["the operator's key"]);
  },
);

test.each(
  [[], ["tls/ca-key.pem", "tls/ca.pem"], ["tls/ca-key.pem", "cluster-security.hcl"]].map((names) => ({
    names,
  })),
)("a setting may name the key's path beside $names", async ({ names }) => {
  using machine = new TestMachine();
  nameKey(machine);
  for (const name of names) machine.write(`config/${name}`, "");
  expect(await requireFreeKeyPath(await machine.inspect())).toBeUndefined();
});

test.each(["missing", "foreign"])("init writes nothing beside a CA whose key is %s", async (kind) => {
  using machine = new TestMachine();
  const { certificates } = machine.context.host;
  const request = { commonName: "", days: 1, nowMs: Date.now(), permittedDnsNames: [], uris: [] };
  const own = await certificates.createAuthority(request);
  const other = await certificates.createAuthority(request);
  machine.write("config/tls/ca.pem", own.cert);
  if (kind === "foreign") machine.write("config/tls/ca-key.pem", other.key);

  expect(await init(machine)).toContain("ca-key.pem is missing or matches no CA");
  expect([readdirSync(machine.path("config")), machine.has("data")]).toEqual([["tls"], false]);

  machine.write("config/tls/ca-key.pem", own.key);
  await init(machine);
  expect([machine.has("config/cluster-security.hcl"), machine.read("config/tls/ca.pem")]).toEqual([
    true,
    own.cert,
  ]);
});

test("init replaces a management token that the bootstrap would refuse", async () => {
  using machine = new TestMachine();
  machine.write("config/management.token", "the operator's token");
  await init(machine);
  expect(asideTexts(machine)).toEqual(["the operator's token"]);
});

test("neither equal files nor those of a completed setup are moved", async () => {
  using machine = new TestMachine();
  machine.write("config/management.token", "a");
  await moveReplacedAside(await machine.inspect(), { "management.token": "a\n" });
  machine.write("config/cluster-security.hcl", "");
  await moveReplacedAside(await machine.inspect(), { "management.token": "b\n" });
  expect(asideTexts(machine)).toEqual([]);
});

test("a certificate that the operator's settings name stays, although the package uses that name", async () => {
  using machine = new TestMachine();
  const names = [
    "consul-agent-ca.pem",
    "dc1-server-consul-0.pem",
    "dc1-server-consul-0-key.pem",
    "recovery.token",
  ];
  for (const name of names) machine.write(`config/${name}`, "");
  machine.write("config/00-hardening.hcl", `# Written at the first installation.\n# ${names.join(" ")}`);
  machine.write("config/https.hcl", `tls { https { cert_file = "${names[1]}", key_file = "${names[2]}" } }`);

  await moveGeneratedAside(await machine.inspect());

  expect(names.map((name) => machine.has(`config/${name}`))).toEqual([false, true, true, false]);
});

test.each([
  { earlier: "user.hcl", moved: ["recovery.token", "tls/ca-key.pem", "tls/ca.pem"] },
  { earlier: "cluster-node.hcl", moved: ["tls/ca-key.pem", "tls/ca.pem"] },
])("beside $earlier, $moved are moved", async ({ earlier, moved }) => {
  using machine = new TestMachine();
  const planned = { "recovery.token": "new", "tls/ca.pem": "new", "tls/ca-key.pem": "new" };
  for (const name of Object.keys(planned)) machine.write(`config/${name}`, name);
  machine.write(`config/${earlier}`, "");

  await moveReplacedAside(await machine.inspect(), planned);

  expect(asideTexts(machine).toSorted()).toEqual([...moved]);
});
