/**
 * The administrator of one namespace can neither read, change, count nor be woken by another.
 *
 * While the other namespace is filled and emptied, every response to the administrator must stay the same, with its
 * index, and no blocking query or stream may return. The reads come from the route table, so a new one is covered. A
 * new write fails the test until `writes.ts` has a sample.
 */
import { expect, test } from "bun:test";
import { namespaceCommand } from "../../src/fsm/namespaces/namespace-command.ts";
import { propose } from "../../src/fsm/propose.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { findOperation } from "../../src/wire/api/find-operation.ts";
import { areas, entriesOf } from "../../src/wire/api/table.ts";
import { Namespace } from "../../src/wire/namespaces/structs.ts";
import { PermissionDeniedError } from "../../src/wire/rpc/method.ts";
import { inNamespace, tokenNamespace } from "../../src/wire/rpc/namespaces.ts";
import { streamRead } from "../../src/wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../src/wire/structs/stream.ts";
import { routeReads } from "../secret-reads/reads.ts";
import { probesOf, routeOf, streamTopics, type Ids } from "../wake-ups/probes.ts";
import { World, type Answer, type Sender, type TestRequest } from "../wake-ups/world.ts";
import { prepare } from "../wake-ups/writes.ts";
import { dataWrites, accessAndMeshWrites, removals, withoutSample, type Write } from "./writes.ts";

/** Returns all reads of the rows with these IDs, without the tokens that some samples bring. */
function readsOf(ids: Ids): readonly TestRequest[] {
  const all = [...probesOf(ids), ...routeReads({ ...ids, query: "a" }, "a")];
  // Certificates are issued on a timer, the OpenAPI document is a large constant, and login methods are public.
  return all.filter(({ path }) => !/token=|\/ca\/leaf\/|openapi|oidc-auth-methods/u.test(path));
}

class Neighbors extends World {
  /** The samples name these values of the other namespace. */
  readonly #learned = { version: "", item: "" };

  /** Creates a namespace with its first rows. */
  async open(namespace: string): Promise<Ids> {
    this.sender = { token: rootSecret, namespace };
    return prepare(this);
  }

  async write([line, body]: Write, sender: Sender): Promise<Answer> {
    const [method = "", target = ""] = line.split(" ");
    const path = `/v1/${target.replace(/\{(\w+)\}/u, (_, name: "version" | "item") => this.#learned[name])}`;
    return this.send({ method, path, body: JSON.stringify(body), sender });
  }

  /** Performs a write with the management token. */
  async apply(write: Write, namespace: string): Promise<void> {
    const { status, text } = await this.write(write, { token: rootSecret, namespace });
    expect(`${status} ${text}`, write[0]).toStartWith("200");
    if (write[0] === "PUT kv/k/a") this.#learned.version = String(this.context.consensus.status().lastIndex);
    this.#learned.item = /k\/q\/\d+/u.exec(text)?.[0] ?? this.#learned.item;
  }

  async administrator(namespace: string): Promise<string> {
    const { text } = await this.write(["PUT acl/token", { Policies: [{ Name: "namespace-management" }] }], {
      token: rootSecret,
      namespace,
    });
    return (JSON.parse(text) as { SecretID: string }).SecretID;
  }

  async readAll(requests: readonly TestRequest[]): Promise<readonly Answer[]> {
    await this.settle();
    const answers: Answer[] = [];
    for (const request of requests) answers.push(await this.send(request));
    return answers;
  }

  /** Calls `woken` if a stream returns. */
  async follow({ token: Token, namespace }: Sender, woken: (topic: string) => void): Promise<void> {
    const method = inNamespace(streamRead, namespace || tokenNamespace);
    for (const topic of Object.values(streamTopics)) {
      const request = StreamRequest.make({ Token, Topics: [utf8ByteString(topic)] });
      try {
        const { Index: MinQueryIndex, Epoch, Events } = await this.server.call(method, request);
        if (namespace !== "") expect(Events).toEqual([]);
        void this.server
          .call(method, { ...request, Resume: true, MinQueryIndex, Epoch })
          .then(() => woken(topic));
      } catch (error) {
        if (namespace === "" || !(error instanceof PermissionDeniedError)) throw error;
      }
    }
  }
}

/** The mesh is one graph with one index. Another namespace's change raises it, but wakes nobody. */
const sharesIndex =
  /\/(?:config|connect|discovery-chain|ingress|gateway-intentions|service-topology)\/|exported-services|merge-central/u;

const nameOf = ({ method, path, sender }: TestRequest): string =>
  `${method} ${path} in "${sender?.namespace}"`;
const writesOf = (ids: Ids, namespace: string): readonly Write[] => [
  ...dataWrites(ids),
  ...accessAndMeshWrites(ids, namespace),
];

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
    const views = [
      "kv/?recurse",
      "kv/k/a?versions",
      "locks/?recurse",
      "session/list",
      "health/service/a",
      "health/floors",
      "agent/services",
      "agent/checks",
      "config/service-defaults",
      "config/service-intentions",
      "acl/tokens",
      "acl/policies",
      "acl/roles",
      "acl/auth-methods",
      "acl/binding-rules",
      `namespace/${other}`,
    ].map((path) => ({ method: "GET", path: `/v1/${path}` }));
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

    const sent = [
      ...writes.map(([line]) => line.replace(" ", " /v1/")),
      ...readsOf(ids).map(({ method, path }) => `${method} ${path}`),
    ];
    const covered = new Set(
      sent.map((line) => {
        const [method = "", path = ""] = line.split(/[ ?]/u);
        return `${method} ${findOperation(method, path)?.path}`;
      }),
    );
    const routes = areas
      .flatMap(entriesOf)
      .filter(({ method, operation }) => method !== "GET" && operation.tenancy === "namespace");
    expect(
      routes
        .map(routeOf)
        .filter((route) => !covered.has(route))
        .sort(),
    ).toEqual(Object.keys(withoutSample).sort());
  },
  120_000,
);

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
