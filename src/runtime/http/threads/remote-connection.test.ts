import { expect, test } from "bun:test";
import { settled } from "../../../lib/testing/manual-clock.ts";
import type { ToConnection } from "./messages.ts";
import { HeaderRenderer, RemoteConnection } from "./remote-connection.ts";

const partLength = 300_000;

test("each streamed body of a connection runs a bounded distance ahead of the socket", async () => {
  async function* parts(): AsyncGenerator<string> {
    for (let count = 0; count < 6; count += 1) yield "x".repeat(partLength);
  }
  const sent: ToConnection[] = [];
  const connection = new RemoteConnection(
    { id: 1, address: "", port: undefined },
    {
      app: () => ({ status: 200, headers: {}, body: parts() }),
      headers: new HeaderRenderer(),
      send: (one) => void sent.push(one),
    },
  );
  const pull = async (writtenLength: number): Promise<number> => {
    connection.receive(["pull", 1, writtenLength]);
    await settled();
    return sent.splice(0).filter(([kind]) => kind === "part").length;
  };
  for (let round = 0; round < 2; round += 1) {
    connection.receive(["request", 1, "GET / HTTP/1.1\r\nHost: x", false, ""]);
    const counts = [await pull(0)];
    for (let count = 0; count < 6; count += 1) counts.push(await pull(partLength));
    // The seventh message ends the body.
    expect(counts).toEqual([4, 1, 1, 1, 0, 0, 0]);
  }
});

test("an HTTP/2 stream gets its next part only once the last one is written", async () => {
  async function* parts(): AsyncGenerator<string> {
    yield* ["first", "second", "third"];
  }
  const sent: unknown[] = [];
  const connection = new RemoteConnection(
    { id: 1, address: "", port: undefined, isHttp2: true },
    {
      app: () => ({ status: 200, headers: {}, body: parts() }),
      headers: new HeaderRenderer(),
      send: (one) => void (one[0] === "part" && sent.push(one[2])),
    },
  );

  connection.receive(["request", 1, "GET / HTTP/1.1\r\nHost: x", false, ""]);
  connection.receive(["pull", 1, 0]);
  await settled();
  expect(sent).toEqual(["first"]);

  connection.receive(["pull", 1, "first".length]);
  await settled();
  expect(sent).toEqual(["first", "second"]);
});
