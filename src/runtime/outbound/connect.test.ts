import { expect, test } from "bun:test";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { haveLoopbackRange } from "../../../tools/harness/host-needs.ts";
import { alternateFamilies, connectFirst, connectHost } from "./connect.ts";

const never = new AbortController().signal;
const failureOf = (work: Promise<unknown>): Promise<unknown> => work.catch((error: unknown) => error);

async function listen(host: string): Promise<Disposable & { port: number; accepted: Socket[] }> {
  const accepted: Socket[] = [];
  const server = createServer((socket) => accepted.push(socket.on("error", () => undefined).resume()));
  await once(server.listen(0, host), "listening");
  const { port } = server.address() as AddressInfo;
  return { port, accepted, [Symbol.dispose]: () => void server.close() };
}

test.if(haveLoopbackRange())(
  "tries each address of a name, and reports the first one's failure",
  async () => {
    using server = await listen("127.0.0.2");
    const connect = (...addresses: string[]) =>
      connectHost({ host: "web", resolveHost: async () => addresses }, { port: server.port }, never);

    const socket = await connect("127.251.0.1", "127.0.0.2");
    expect(socket.remoteAddress).toBe("127.0.0.2");
    socket.destroy();

    expect(await failureOf(connect("127.251.0.1", "127.251.0.2"))).toMatchObject({
      errno: "ECONNREFUSED",
      address: "127.251.0.1",
    });
  },
);

test("a later error of the connection starts no further attempt", async () => {
  using server = await listen("127.0.0.1");
  const options = { port: server.port };
  const socket = await connectFirst(["127.0.0.1", "127.0.0.1"], options, never);

  await once(socket.destroy(new Error("reset")), "error");

  // The server accepts in order, so a stray attempt would precede this one.
  const last = await connectFirst(["127.0.0.1"], options, never);
  await once(last.end().resume(), "close");
  expect(server.accepted).toHaveLength(2);
});

test("an abort counts as a timeout", async () => {
  expect(await failureOf(connectFirst(["::1"], { port: 1 }, AbortSignal.abort()))).toMatchObject({
    message: "dial tcp [::1]:1: i/o timeout",
    errno: "ETIMEDOUT",
  });
});

test("reports a port that is out of range", async () => {
  expect(await failureOf(connectFirst(["127.0.0.1"], { port: 65_536 }, never))).toMatchObject({
    code: "network",
  });
});

test("a failed lookup keeps its code", async () => {
  const cause = Object.assign(new Error("getaddrinfo"), { code: "ENOTFOUND" });
  const target = {
    host: "web",
    resolveHost: () => Promise.reject(new Error("lookup web: no such host", { cause })),
  };

  expect(await failureOf(connectHost(target, { port: 1 }, never))).toMatchObject({
    message: "dial tcp: lookup web: no such host",
    errno: "ENOTFOUND",
  });
  expect(await failureOf(connectHost(target, { port: 1 }, AbortSignal.abort()))).toMatchObject({
    errno: "ETIMEDOUT",
  });
});

test.each([
  ["::1 ::2 ::3 10.0.0.1", "::1 10.0.0.1 ::2 ::3"],
  ["10.0.0.1 10.0.0.2 ::1 ::2 ::3", "10.0.0.1 ::1 10.0.0.2 ::2 ::3"],
  ["10.0.0.2 10.0.0.1", "10.0.0.2 10.0.0.1"],
])("the addresses %s are dialed in the order %s", (given, order) => {
  expect(alternateFamilies(given.split(" ")).join(" ")).toBe(order);
});
