/** The original is a gossip node on 127.0.0.1. The clone's scripted interface has another loopback address. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { execSync } from "node:child_process";
import { readdirSync, statSync, symlinkSync } from "node:fs";
import { addressOf, memorySnapshot, startNode, untilStatus } from "../../../test/support/gossip-nodes.ts";
import type { HostNetwork } from "../../config/address/host-network.ts";
import { noNetwork } from "../../config/testing/no-network.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { Keyring, renderKeyringFile } from "../../wire/gossip/keyring.ts";
import { initCluster } from "../joining/init.ts";
import { inspectMachine } from "../joining/machine.ts";
import { joined } from "../joining/testing/cluster.ts";
import { TestMachine } from "../joining/testing/machine.ts";
import { refuseClone } from "./setup.ts";

setDefaultTimeout(30_000);
const id = "11111111-2222-3333-4444-555555555555";
const key = new Uint8Array(32).fill(1);
const options = { tags: { id }, keyring: Keyring.of([key]) };
const [nodeFile, snapshotPath, record] = [
  "config/cluster-node.hcl",
  "data/serf/local.snapshot",
  "data/clone-of",
];
const refusal = "this machine is a clone of web";

/** Lacks the optional files of its data format. */
async function cloneOf({ address }: GossipNode, recorded = address.host): Promise<TestMachine> {
  const machine = await TestMachine.create();
  machine.flags.bind = undefined;
  machine.write("config/own.json", JSON.stringify({ ports: { serf_lan: address.port } }));
  machine.write(
    nodeFile,
    `# Detected ${recorded} on scripted0. If it is gone\nbind_addr = "${recorded}"\nnode_name = "web"\ndata_dir = "${machine.path("data")}"\n`,
  );
  machine.write("config/cluster-security.hcl", `encrypt = "${key.toBase64()}"`);
  machine.write("data/node-id", id);
  return machine;
}

function contextAt({ context, host }: TestMachine, address: string): TestMachine["context"] {
  const network: HostNetwork = {
    ...noNetwork,
    interfaces: () => [
      {
        name: "scripted0",
        index: 1,
        mtu: 1500,
        hardwareAddress: "",
        flags: ["up"],
        addresses: [`${address}/8`],
      },
    ],
  };
  return { ...context, host: { ...host, network } };
}

function check(machine: TestMachine, address = "127.0.0.2"): Promise<string> {
  return machine.outcome(inspectMachine(contextAt(machine, address)).then(refuseClone));
}

test.each(["-bind", "an edited file", "the old address"])(
  "a refusal outlasts the original, until %s",
  async (way) => {
    await using original = await startNode("web", { options });
    using clone = await cloneOf(original);
    expect(await check(clone)).toContain(`${addressOf(original)} has the same node ID`);
    expect(original.members()).toHaveLength(1);
    await original.shutdown();
    expect(await check(clone)).toMatch(
      /earlier attempt.*"cluster join" here with -bind=127.0.0.2 and its former/su,
    );
    if (way === "-bind") clone.flags.bind = "127.0.0.2";
    if (way === "an edited file") {
      clone.write(nodeFile, clone.read(nodeFile).replace('"127.0.0.1"', '"127.0.0.2"'));
    }
    expect(await check(clone, way === "the old address" ? "127.0.0.1" : "127.0.0.2")).toBe("");
    expect(clone.has(record)).toBe(false);
  },
);

test("init refuses too, and the advised command leaves only the user's files", async () => {
  await using original = await startNode("web", { options });
  using clone = await cloneOf(original);
  const plain = { datacenter: undefined, restore: undefined, isEmpty: false };
  const message = await clone.outcome(initCluster(contextAt(clone, "127.0.0.2"), plain));
  execSync(/^ {2}mv .*/mu.exec(message)?.[0] ?? "false");
  expect(["config", "data"].flatMap((name) => readdirSync(clone.path(name)))).toEqual(["own.json"]);
  expect(await check(clone)).toBe("");
});

test("probes the last address used, even if the clone has the one in the node file", async () => {
  const snapshotFile = memorySnapshot();
  await using original = await startNode("web", { options, deps: { snapshotFile } });
  using clone = await cloneOf(original, "127.0.0.2");
  clone.write(
    snapshotPath,
    `alive: web 127.0.0.2:1\n${snapshotFile.text}alive: web 2 127.0.0.2:1\nleave\nalive: web 12`,
  );
  expect(await check(clone)).toContain(refusal);
});

test("probes the recorded address if the advertised one was given", async () => {
  await using original = await startNode("web", { options });
  using clone = await cloneOf(original);
  clone.write("config/nat.hcl", 'advertise_addr = "127.0.0.3"');
  clone.write(snapshotPath, `alive: web 127.0.0.3:${original.address.port}\n`);
  expect(await check(clone)).toContain(refusal);
});

test.each(["rotated", "damaged"])("finds the original with a %s keyring", async (kind) => {
  const keyring = kind === "rotated" ? Keyring.of([new Uint8Array(32).fill(2)]) : options.keyring;
  await using original = await startNode("renamed", { options: { ...options, keyring } });
  using clone = await cloneOf(original);
  clone.write("data/serf/local.keyring", kind === "rotated" ? renderKeyringFile(keyring) : "");
  expect(await check(clone)).toContain(refusal);
});

test("a machine has moved if its last address is closed, or another node's that lists it", async () => {
  await using other = await startNode("other", { options: { ...options, tags: {} } });
  await using listed = await startNode("web", { options });
  await listed.join([addressOf(other)], true);
  await untilStatus(other, "web", "alive");
  using moved = await cloneOf(other);
  expect(await check(moved)).toBe("");
  await other.shutdown();
  expect(await check(moved)).toBe("");
  expect(moved.has(record)).toBe(false);
});

test("the same name with another ID, or with none, is no clone, despite a record", async () => {
  await using original = await startNode("web", { options: { ...options, tags: {} } });
  using machine = await cloneOf(original);
  machine.write(record, `former-id\n${addressOf(original)}\n`);
  expect(await check(machine)).toBe("");
  machine.remove("data");
  expect(await check(machine)).toBe("");
});

test("the machine's own agent is not its original", async () => {
  await using own = await startNode("web", { options });
  using machine = await cloneOf(own);
  machine.markRunning();
  expect(await check(machine)).toBe("");
});

test("join refuses too", async () => {
  await using world = await joined();
  const { machine } = world;
  machine.flags.bind = undefined;
  machine.write(nodeFile, `# Detected 127.0.0.1 on scripted0. If it is gone\n${machine.read(nodeFile)}`);
  machine.write(record, `${machine.read("data/node-id").trim()}\n127.0.0.1:8301\n`);
  expect(await world.join()).toContain(refusal);
});

test("a linked serf directory is not read on behalf of another user", async () => {
  await using original = await startNode("web", { options });
  using clone = await cloneOf(original, "127.0.0.2");
  clone.write("elsewhere/local.snapshot", `alive: web ${addressOf(original)}\n`);
  symlinkSync(clone.path("elsewhere"), clone.path("data/serf"));
  const machine = await inspectMachine(contextAt(clone, "127.0.0.2"));
  expect(await clone.outcome(refuseClone({ ...machine, account: statSync(clone.path("data")) }))).toBe("");
  expect(await check(clone)).toContain(refusal);
});
