import { expect, test } from "bun:test";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { messageOf } from "../../lib/errors.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { HttpReply } from "../http/transport.ts";
import { httpMirrorSources } from "./mirror-source.ts";

function reply(status: number, text: string, type = "application/json"): HttpReply {
  const headers: Readonly<Record<string, string>> = { "content-type": type, "x-consul-index": "7" };
  async function* body(): AsyncGenerator<Uint8Array> {
    const bytes = new TextEncoder().encode(text);
    for (let at = 0; at < bytes.length; at += 1 << 20) yield bytes.subarray(at, at + (1 << 20));
  }
  return { status, header: (name) => headers[name], body: body() };
}

/** Follows a source that sends these replies. Returns its events, and the error that ended them. */
async function eventsOf(...replies: HttpReply[]): Promise<readonly string[]> {
  const clock = new ManualClock();
  const send = async (): Promise<HttpReply> => replies.shift() ?? reply(500, "no more");
  const open = httpMirrorSources({ clock, transports: { open: () => ({ send, close: () => undefined }) } });
  const tls = { CACert: "", ClientCert: "", PrivateKey: "", ServerName: "" };
  using source = open({
    address: "http://hub",
    prefix: "" as ByteString,
    exclusions: [],
    namespace: "",
    token: "t",
    tls,
  });
  const seen: string[] = [];
  const follow = async (): Promise<void> => {
    for await (const { kind, index, entries } of source.follow("", new AbortController().signal)) {
      seen.push(`${kind} ${index} [${[...entries.keys()].join()}]`);
    }
  };
  const ended = follow().catch((error: unknown) => seen.push(messageOf(error)));
  await clock.pass(1000);
  await ended;
  return seen;
}

const put = (Key: string, id = ""): string =>
  `event: put\ndata: ${JSON.stringify({ row: { Key } })}\n${id === "" ? "" : `id: ${id}\n`}\n`;
const begin = "event: snapshot-begin\ndata: {}\n\n";
const snapshot = `${begin}${put("a")}${put("bad\ufffd")}event: snapshot-end\ndata: {}\nid: 3~f\n\n`;

test.each([put("d"), `${begin}${put("d")}`])(
  "a stream that breaks off yields no part of %j",
  async (rest) => {
    const text = `${snapshot}${put("b")}${put("c", "4~f")}id: 4~f\n\n${rest}`;
    expect(await eventsOf(reply(200, text, "text/event-stream"))).toEqual([
      "state 3 [a]",
      "commit 4 [b,c]",
      "commit 4 []",
      "lost the connection to http://hub: the stream ended",
    ]);
  },
);

test("it notices that Consul has emptied a folder without raising its index", async () => {
  const [absent, names] = [(): HttpReply => reply(404, ""), reply(200, '["a"]')];
  const events = await eventsOf(absent(), reply(200, '[{"Key":"a"}]'), names, absent(), absent(), absent());
  expect(events.slice(0, -1)).toEqual(["state 7 [a]", "commit 7 []", "state 7 []", "commit 7 []"]);
});

test("it gives up on an entry that does not end", async () => {
  const long = "x".repeat(6 << 20);
  expect(await eventsOf(reply(200, `data: ${long}`, "text/event-stream"))).toEqual([
    "an event is longer than 4194304 bytes",
  ]);
  const [listed] = await eventsOf(reply(404, ""), reply(200, `[{"Key":"${long}`));
  expect(listed).toEndWith("an item is longer than 4194304 bytes");
});
