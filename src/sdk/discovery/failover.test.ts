import { afterEach, expect, spyOn, test } from "bun:test";
import { getEventListeners, once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { rejection } from "../../lib/testing/rejection.ts";
import { Consul } from "../consul.ts";
import { freePortRun } from "../free-ports.ts";
import type { DiscoverOptions, Discovery } from "../service-types.ts";

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

const healthy: RequestListener = (_, response) => void response.end("ok");
const resetting: RequestListener = ({ socket }) => void socket.destroy();
const frozen: RequestListener = () => {};
const busy: RequestListener = (_, response) => void response.writeHead(503).end("busy");
const post = { method: "POST", body: "order" };
const textOf = async (response: Promise<Response>): Promise<string> => (await response).text();

async function listen(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  cleanups.push(() => {
    server.close();
    server.closeAllConnections();
  });
  return (server.address() as AddressInfo).port;
}

/** Starts instances, which are tried in this order. `seen` gets the instance's index for each request. */
async function serve(
  listeners: readonly (RequestListener | "killed" | { readonly Address: string })[],
  options: DiscoverOptions = {},
): Promise<{ readonly service: Discovery; readonly seen: number[] }> {
  const seen: number[] = [];
  const ports = await Promise.all(
    listeners.map((listener, index) =>
      typeof listener === "function"
        ? listen((request, response) => {
            seen.push(index);
            listener(request, response);
          })
        : freePortRun(1),
    ),
  );
  const Node = { Node: "n", Address: "127.0.0.1" };
  const rows = ports.map((Port, index) => {
    const one = listeners[index];
    return { Node, Service: { ID: `${Port}`, Address: typeof one === "object" ? one.Address : "", Port } };
  });
  using _ = spyOn(Math, "random").mockReturnValue(0);
  const service = await new Consul({ fetch: () => Promise.resolve(Response.json(rows)) }).discover(
    "shop",
    options,
  );
  cleanups.push(service.close);
  return { service, seen };
}

for (const [name, fault] of [
  ["killed", "killed"],
  ["resetting", resetting],
  ["frozen", frozen],
] as const) {
  test(`no GET fails beside a ${name} instance, which is then skipped`, async () => {
    const { service } = await serve([fault, healthy, healthy], { tryTimeoutMs: 2_000 });
    const texts = await Promise.all(Array.from({ length: 30 }, () => textOf(service.fetch("/"))));
    expect(new Set(texts)).toEqual(new Set(["ok"]));
    expect(
      Array.from({ length: 6 }, () => service.pick()).filter((one) => one === service.instances[0]),
    ).toEqual([]);
  });
}

test("a POST moves on only until an instance may have received it", async () => {
  const { service, seen } = await serve(["killed", resetting, healthy]);
  expect(await rejection(service.fetch("/", post))).toThrow();
  expect(seen).toEqual([1]);
});

test.each(["127.0.0.400", "127.0.0.1:80", "http://127.0.0.1", " 127.0.0.1"])(
  "a POST moves on from the invalid address %j",
  async (Address) => {
    const { service } = await serve([{ Address }, healthy]);
    expect(await textOf(service.fetch("/", post))).toBe("ok");
  },
);

test("a POST that times out is not repeated", async () => {
  const { service } = await serve([frozen, healthy]);
  expect(await rejection(service.fetch("/", { ...post, tryTimeoutMs: 10 }))).toThrow(
    expect.objectContaining({ code: "TIMEOUT", retryable: false }),
  );
});

test.each([
  { init: {}, text: "busy" },
  { init: { retryStatuses: [503] }, text: "ok" },
  { init: { retryStatuses: [503], maxTries: 1 }, text: "busy" },
  { init: { ...post, retryStatuses: [503] }, text: "busy" },
  { init: { ...post, retryStatuses: [503], retryMethods: ["post"] }, text: "ok" },
])("status 503 with %j", async ({ init, text }) => {
  const { service } = await serve([busy, healthy]);
  expect(await textOf(service.fetch("/", init))).toBe(text);
});

test("by default, at most three instances receive a request", async () => {
  const { service, seen } = await serve(["killed", resetting, resetting, resetting, healthy]);
  expect(await rejection(service.fetch("/"))).toThrow();
  expect(seen).toEqual([1, 2, 3]);
});

test("a streamed body is sent once", async () => {
  const { service, seen } = await serve([resetting, healthy], { retryMethods: ["POST"] });
  expect(await rejection(service.fetch("/", { ...post, body: new Blob(["order"]).stream() }))).toThrow();
  expect(seen).toEqual([0]);
});

test("a body outlasts the timeout of its try, but not the caller's signal", async () => {
  const open: ServerResponse[] = [];
  const slow: RequestListener = ({ url }, response) => {
    if (url === "/never") return;
    open.push(response);
    response.write("a");
  };
  const { service } = await serve([slow], { tryTimeoutMs: 2_000 });
  const caller = new AbortController();
  const [kept, aborted] = [await service.fetch("/"), await service.fetch("/", { signal: caller.signal })];
  expect(await rejection(service.fetch("/never"))).toThrow("TIMEOUT");
  open[0]?.end("b");
  expect(await kept.text()).toBe("ab");
  caller.abort();
  expect(await rejection(aborted.text())).toThrow();
});

test.each([
  [302, "GET 0"],
  [303, "GET 0"],
  [307, "POST 5"],
])("a POST follows status %d to another origin without its credentials", async (status, expected) => {
  const port = await listen(
    ({ method, headers }, response) =>
      void response.end(`${method} ${headers["content-length"] ?? 0}${headers.authorization ?? ""}`),
  );
  const location = `http://127.0.0.1:${port}/`;
  const { service } = await serve([(_, response) => void response.writeHead(status, { location }).end()]);
  const response = await service.fetch("/", { ...post, headers: { Authorization: "secret" } });
  expect([await response.text(), response.redirected, response.url]).toEqual([expected, true, location]);
});

test("the caller's mistakes and aborts count against no instance", async () => {
  const { service, seen } = await serve([healthy, healthy]);
  for (let count = 0; count < 6; count += 1) {
    expect(await rejection(service.fetch("/", { headers: { "a b": "c" } }))).toThrow(TypeError);
    expect(await rejection(service.fetch("/", { signal: AbortSignal.abort(new Error("mine")) }))).toThrow(
      "mine",
    );
  }
  for (const init of [{ maxTries: 0 }, { tryTimeoutMs: NaN }]) {
    expect(await rejection(service.fetch("/", init))).toThrow("must be");
  }
  expect([seen, service.pick() === service.pick()]).toEqual([[], false]);
});

test("a Request serves as the options", async () => {
  const { service } = await serve([
    (request, response) => {
      response.write(`${request.method} ${request.headers.authorization} `);
      request.pipe(response);
    },
  ]);
  const incoming = new Request(service.pick().url, { ...post, headers: { authorization: "ada" } });
  expect(await textOf(service.fetch("/", incoming))).toBe("POST ada order");
});

test("a patched fetch may return Node streams", async () => {
  const { service } = await serve([busy, healthy], { retryStatuses: [503] });
  const body = Readable.from(["busy"]);
  const response = Object.defineProperty(new Response(null, { status: 503 }), "body", { value: body });
  const patched = spyOn(globalThis, "fetch").mockResolvedValueOnce(response);
  cleanups.push(() => patched.mockRestore());
  expect([await textOf(service.fetch("/")), body.readableFlowing]).toEqual(["ok", true]);
});

test("the caller's signal keeps one listener, without which Node would collect a timeout", async () => {
  const { service } = await serve([healthy], { tryTimeoutMs: 60_000 });
  const { signal } = new AbortController();
  for (const path of ["/a", "/b"]) await textOf(service.fetch(path, { signal }));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
});
