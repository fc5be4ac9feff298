/**
 * The administrator of one namespace can neither read, change, count nor be woken by another.
 *
 * While the other namespace is filled and emptied, every response to the administrator must stay the same, with its
 * index, and no blocking query or stream may return. The reads come from the route table, so a new one is covered. A
 * new write fails the test until `writes.ts` has a sample, or `two-teams.ts` for a route of the whole cluster.
 */
import { expect, test } from "bun:test";
import { namespaceCommand } from "../../src/fsm/namespaces/namespace-command.ts";
import { propose } from "../../src/fsm/propose.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { Namespace } from "../../src/wire/namespaces/structs.ts";
import { inNamespace } from "../../src/wire/rpc/namespaces.ts";
import { streamRead } from "../../src/wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../src/wire/structs/stream.ts";
import { routeOf } from "../wake-ups/probes.ts";
import type { TestRequest } from "../wake-ups/world.ts";
import { nameOf, Neighbors, readsOf, viewsOf, writesOf } from "./neighbors.ts";
import { clusterWrites, needingAgent } from "./two-teams.ts";
import { removals, withoutSample, type Write } from "./writes.ts";

/** The mesh is one graph with one index. Another namespace's change raises it, but wakes nobody. */
const sharesIndex =
  /\/(?:config|connect|discovery-chain|ingress|gateway-intentions|service-topology)\/|exported-services|merge-central/u;

test.each(["red", "default"])(
  "nothing in %s shows to or wakes the administrator of blue",
  async (other) => {
    const world = new Neighbors();
    await world.start();
    const [ownIds, ids] = [await world.open("blue"), await world.open(other)];
    for (const write of writesOf(ownIds, "blue")) await world.apply(write, "blue");
    const token = await world.administrator("blue");
    const reads = ["", other, "*"].flatMap((namespace) =>
      readsOf(ids).map((read) => ({ ...read, sender: { token, namespace } })),
    );
    const before = await world.readAll(reads);
    expect(before.filter(({ status }) => status === 200).length).toBeGreaterThan(300);

    const leaks = new Set<string>();
    for (const [at, read] of reads.entries()) {
      const index = before[at]?.index;
      if (index)
        void world
          .send({ ...read, path: `${read.path}&index=${index}` })
          .then(() => leaks.add(`woken: ${nameOf(read)}`));
    }
    for (const namespace of ["", other])
      await world.follow({ token, namespace }, (topic) => leaks.add(`woken: ${topic} in "${namespace}"`));
    await world.settle();
    // Some reads never block.
    leaks.clear();

    for (const writes of [writesOf(ids, other), removals(ids)]) {
      for (const write of writes) await world.apply(write, other);
      for (const [at, { status, text, index }] of (await world.readAll(reads)).entries()) {
        const name = nameOf(reads[at] as TestRequest);
        if (status !== before[at]?.status || text !== before[at].text)
          leaks.add(`content: ${name}: ${text.slice(0, 200)}`);
        else if (index !== before[at].index && !sharesIndex.test(name)) leaks.add(`index: ${name}`);
      }
    }
    expect([...leaks].join("\n")).toBe("");
  },
  120_000,
);

test.each(["red", "default"])(
  "the administrator of blue changes nothing in %s",
  async (other) => {
    const world = new Neighbors();
    await world.start();
    await world.open("blue");
    const ids = await world.open(other);
    const token = await world.administrator("blue");
    const views = viewsOf(other);
    const view = async (): Promise<readonly string[]> => (await world.readAll(views)).map(({ text }) => text);
    const writes = [
      ...writesOf(ids, other),
      ...removals(ids),
      [`PUT namespace/${other}`, { Description: "d" }] as const,
    ];
    for (const write of writes) {
      const [line, body] = write;
      const before = await view();
      for (const namespace of [other, "*", ""]) await world.write(write, { token, namespace });
      if (typeof body === "object")
        await world.write([line, { ...body, Namespace: other }], { token, namespace: "blue" });
      expect(await view(), line).toEqual(before);
      // Proves that only the permission was missing.
      await world.apply(write, other);
    }
    for (const write of [
      ["DELETE namespace/red"],
      ["PUT namespace/blue", { Quota: { Keys: 1 } }],
      ["PUT catalog/deregister", { Node: "n1" }],
      ["PUT catalog/deregister", { Node: "n1", CheckID: "host" }],
    ] as const)
      expect((await world.write(write, { token, namespace: "" })).status, write[0]).toBe(403);
  },
  120_000,
);

test("every route that writes has a sample", async () => {
  const world = new Neighbors();
  await world.start();
  const ids = await world.open("red");
  const writes = [...writesOf(ids, "red"), ...removals(ids)];
  const reads = readsOf(ids).map(({ method, path }) => `${method} ${path}`);
  const uncovered = (samples: readonly Write[], isNamespaced: boolean): readonly string[] => {
    const sent = samples.map(([line]) => line.replace(/ (?!\/)/u, " /v1/"));
    const covered = new Set(
      [...sent, ...reads].map((line) => {
        const [method = "", path = ""] = line.split(/[ ?]/u);
        return `${method} ${findOperation(method, path)?.path}`;
      }),
    );
    return areas
      .flatMap(entriesOf)
      .filter(
        ({ method, operation }) => method !== "GET" && (operation.tenancy === "namespace") === isNamespaced,
      )
      .map(routeOf)
      .filter((route) => !covered.has(route))
      .sort();
  };
  expect(uncovered(writes, true)).toEqual(Object.keys(withoutSample).sort());
  expect(uncovered(clusterWrites, false)).toEqual(needingAgent.toSorted());
});

test("a stream shows nothing of an earlier namespace of the same name", async () => {
  const world = new Neighbors();
  await world.start();
  const create: Write = ["PUT namespace", { Name: "red" }];
  const request = StreamRequest.make({ Token: rootSecret, Topics: [utf8ByteString("health:web")] });
  const snapshot = async () => (await world.server.call(inNamespace(streamRead, "red"), request)).Events;
  await world.apply(create, "");
  await world.apply(
    ["PUT catalog/register", { Node: "n", Address: "192.0.2.1", Service: { Service: "web" } }],
    "red",
  );
  expect(await snapshot()).toHaveLength(1);
  await world.apply(["DELETE namespace/red"], "");
  // The leader's routine does not run here.
  const removal = { Op: "remove", Policy: null, Namespace: Namespace.make({ Name: "red" }) };
  await propose(world.context.consensus, namespaceCommand, removal);
  await world.apply(create, "");
  expect(await snapshot()).toEqual([]);
});
