/** Gateways read all instances again when `/v1/catalog/services` returns, so it must return for an equal list too. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

setDefaultTimeout(180_000);
const stack = new AsyncDisposableStack();
afterAll(() => stack.disposeAsync());
const first = stack.use(await LocalMachine.create("first"));
const second = stack.use(await LocalMachine.create("second"));
const client = stack.use(await LocalMachine.create("client"));

const modes = ["", "stale", "consistent", "cached", "node-meta=rack:a", "filter=ServiceName==web"];
/** From the third on, equal queries share an RPC. */
const copyCount = 4;
const node = { Node: "outside", Address: "192.0.2.1", NodeMeta: { rack: "a" } };
const instance = (ID: string, Port: number) => ({ Service: { ID, Service: "web", Port } });

async function write(route: string, fields: object): Promise<void> {
  const response = await first.manage(client, `catalog/${route}`, JSON.stringify(fields));
  expect(await response.text()).toBe("true");
}

async function read(agent: LocalMachine, query: string) {
  const response = await first.manage(agent, `catalog/services?${query}`);
  return { index: Number(response.headers.get("X-Consul-Index")), text: await response.text() };
}

beforeAll(async () => {
  await first.setUp(["init", "-bind=127.0.0.1"]);
  await first.start();
  await second.setUp(await first.invite("-server"));
  await second.start();
  await client.setUp(await first.invite());
  await client.start();
  await write("register", { ...node, ...instance("web-1", 1), Check: { Name: "disk" } });
});

test.each([
  ["a further instance", "register", { ...node, ...instance("web-2", 2) }],
  ["another port", "register", { ...node, ...instance("web-2", 3) }],
  ["a removed instance", "deregister", { Node: node.Node, ServiceID: "web-2" }],
  ["a removed check of the node", "deregister", { Node: node.Node, CheckID: "disk" }],
])("%s ends the wait at every agent, in every mode", async (_, route, fields) => {
  const queries = [];
  for (const mode of modes) {
    const before = await read(first, mode === "cached" || mode === "stale" ? "" : mode);
    for (const agent of [first, second, client]) {
      const query = `${mode}&index=${before.index}`;
      const replies = Promise.all(Array.from({ length: copyCount }, () => read(agent, query)));
      queries.push({ before, replies });
      // Takes the same path after them, so that they are waiting when it times out.
      await read(agent, `${query}&wait=20ms`);
    }
  }

  await write(route, fields);

  for (const { before, replies } of queries) {
    for (const { index, text } of await replies) {
      expect(index).toBeGreaterThan(before.index);
      expect(text).toBe(before.text);
    }
  }
});
