import { expect, test } from "bun:test";
import { RequestHeadParser } from "../../../wire/http/request-head.ts";
import { until } from "../../testing/until.ts";
import { ConnectionRequest } from "../connection-request.ts";
import { Forwarder } from "./forwarder.ts";

const head = "GET / HTTP/1.1\r\nHost: x";

async function exchange(forwarder: Forwarder): Promise<WeakRef<object>> {
  const connection = {
    remoteAddress: "",
    remotePort: undefined,
    signal: new AbortController().signal,
    sendContinue: () => undefined,
    resume: () => undefined,
  };
  const response = forwarder.forward(
    new ConnectionRequest(connection, new RequestHeadParser().parse(head), head),
  );
  forwarder.receive(["response", 1, 200, "{}", new Uint8Array(10)]);
  return new WeakRef(await response);
}

test("an idle connection does not keep its last response in memory", async () => {
  const forwarders = Array.from({ length: 100 }, () => new Forwarder(1, () => undefined));
  const responses = await Promise.all(forwarders.map(exchange));

  // The collector scans the stack conservatively, so it may keep a few.
  await until("the responses are collected", () => {
    Bun.gc(true);
    return responses.filter((one) => one.deref() !== undefined).length < 10;
  });

  const next = await Promise.all(forwarders.map(exchange));
  expect(next[0]?.deref()).toMatchObject({ status: 200 });
});
