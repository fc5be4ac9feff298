import { expect, test } from "bun:test";
import { settled } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import type { Connection } from "../../lib/net.ts";
import { isGatewayOf, relayRequests } from "./relay.ts";

const uriOf = (service: string): string => `spiffe://2.consul/ns/default/dc/dc1/svc/${service}`;
const head = (line: string, from: string, ...fields: readonly string[]): string =>
  [line, "Host: db", `X-Forwarded-Client-Cert: Hash=1f;URI=${uriOf(from)}`, ...fields, "", ""].join("\r\n");

/** Fixture: gateway, relay and service. The relay allows only `web`. */
class RelayHarness {
  /** Bytes received by the service. */
  heard = "";
  /** Bytes received by the gateway. */
  answers = "";
  isOver = false;
  #gateway: Connection | undefined;
  #service: Connection | undefined;

  static async open(): Promise<RelayHarness> {
    const harness = new RelayHarness();
    const net = new MemoryNet().host("10.0.0.1");
    const at = (port: number): { host: string; port: number } => ({ host: "10.0.0.1", port });
    await net.listen(at(80), (connection) => {
      harness.#service = connection;
      harness.#collect(connection, (text) => (harness.heard += text));
    });
    const mayCall = (uri: string): Promise<boolean> => Promise.resolve(uri === uriOf("web"));
    await net.listen(at(81), (client) => {
      void net
        .connect(at(80), { timeoutMs: 1 })
        .then((service) => relayRequests(client, service, mayCall))
        .catch(() => undefined)
        .then(() => (harness.isOver = true));
    });
    harness.#gateway = await net.connect(at(81), { timeoutMs: 1 });
    harness.#collect(harness.#gateway, (text) => (harness.answers += text));
    return harness;
  }

  #collect(connection: Connection, take: (text: string) => void): void {
    connection.handle({
      data: (bytes) => take(new TextDecoder().decode(bytes)),
      ended: () => connection.end(),
      closed: () => undefined,
    });
  }

  /** Sends three bytes at a time, to test independence from segment boundaries. */
  async say(text: string): Promise<void> {
    const bytes = new TextEncoder().encode(text);
    for (let at = 0; at < bytes.length; at += 3) this.#gateway?.write(bytes.subarray(at, at + 3));
    await settled();
  }

  async answer(text: string): Promise<void> {
    this.#service?.write(new TextEncoder().encode(text));
    await settled();
  }

  async leave(): Promise<void> {
    this.#gateway?.end();
    await settled();
  }
}

test("requests on one connection pass through unchanged and are authorized individually", async () => {
  const harness = await RelayHarness.open();
  const sized = `${head("POST /a HTTP/1.1", "web", "Content-Length: 5")}hello`;
  const chunked = `${head("POST /b HTTP/1.1", "web", "Transfer-Encoding: chunked")}3\r\nabc\r\n0\r\n\r\n`;
  await harness.say(sized + chunked);
  expect(harness.heard).toBe(sized + chunked);
  await harness.answer("HTTP/1.1 200 OK\r\n\r\n");
  await harness.say(head("GET /c HTTP/1.1", "thief"));
  expect(harness.heard).toBe(sized + chunked);
  expect(harness.answers).toMatch(/^HTTP\/1.1 200 OK\r\n\r\nHTTP\/1.1 403 /u);
  expect(harness.isOver).toBe(true);
});

test("bytes after an upgrade request are parsed as requests unless the service accepts the upgrade", async () => {
  const upgrade = head("GET / HTTP/1.1", "web", "Connection: Upgrade", "Upgrade: websocket");
  const [agreed, not] = [await RelayHarness.open(), await RelayHarness.open()];
  for (const harness of [agreed, not]) await harness.say(upgrade);
  await agreed.answer("HTTP/1.1 101 Switching Protocols\r\n\r\n");
  await not.answer("HTTP/1.1 200 OK\r\n\r\n");
  for (const harness of [agreed, not]) await harness.say(head("GET /x HTTP/1.1", "thief"));
  expect(agreed.heard).toBe(upgrade + head("GET /x HTTP/1.1", "thief"));
  expect(not.heard).toBe(upgrade);
  await agreed.leave();
  expect([agreed.isOver, not.isOver]).toEqual([true, true]);
});

test.each([
  ["nobody said who calls", "GET / HTTP/1.1\r\nHost: db\r\n\r\n"],
  ["HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"],
  ["a head without an end", `GET / HTTP/1.1\r\nA: ${"a".repeat(70_000)}`],
])("%s: the service receives nothing", async (_, text) => {
  const harness = await RelayHarness.open();
  await harness.say(text);
  expect([harness.heard, harness.isOver]).toEqual(["", true]);
});

test("only local mesh gateways may assert the caller's identity", () => {
  const names = [
    "1.consul/gateway/mesh/dc/dc2",
    "2.consul/gateway/mesh/dc/dc1",
    "1.consul/ns/default/dc/dc1/svc/web",
  ];
  expect(names.map((name) => isGatewayOf("1.consul", `spiffe://${name}`))).toEqual([true, false, false]);
});
