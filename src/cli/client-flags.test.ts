import { expect, test } from "bun:test";
import type { HttpRequest } from "../client/http/transport.ts";
import { apiRoute } from "../client/http/route.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { connect, type ConnectContext } from "./client-flags.ts";
import { runFake } from "./testing/fake-host.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";

/** Command names and their trailing arguments. */
const commands: readonly (readonly [command: string, ...args: string[]])[] = [
  ["acl token list"],
  ["catalog nodes"],
  ["connect ca get-config"],
  ["debug", "-duration=30s"],
  ["event", "-name=deploy"],
  ["exec", "uptime"],
  ["force-leave", "n1"],
  ["info"],
  ["join", "10.0.0.1"],
  ["keyring", "-list"],
  ["kv get", "a"],
  ["leave"],
  ["lock", "a", "true"],
  ["logout"],
  ["maint"],
  ["members"],
  ["monitor"],
  ["operator raft list-peers"],
  ["reload"],
  ["rtt", "n1"],
  ["services deregister", "-id=web"],
  ["snapshot save", "backup.snap"],
  ["watch", "-type=services"],
];

test.each(commands)("%s sends the token from every source", async (command, ...args) => {
  const files = { "t.txt": "\ufefffrom-file\r\n" };
  const sources = [
    { flags: ["-token=from-flag"], env: { CONSUL_HTTP_TOKEN: "x" }, token: "from-flag" },
    { flags: ["-token-file=t.txt"], env: { CONSUL_HTTP_TOKEN: "x" }, token: "from-file" },
    { flags: [], env: { CONSUL_HTTP_TOKEN: "from-env" }, token: "from-env" },
    { flags: [], env: { CONSUL_HTTP_TOKEN_FILE: "t.txt" }, token: "from-file" },
  ];
  for (const { flags, env, token } of sources) {
    const argv = [...command.split(" "), ...flags, ...args];
    const { sent } = await runFake(argv, { respond: () => ({ status: 500, body: "no" }), env, files });
    expect(sent.length).toBeGreaterThan(0);
    expect(sent.map((request) => request.headers["X-Consul-Token"])).toEqual(sent.map(() => token));
  }
});

test("a denied request is repeated once if the token file has changed", async () => {
  let [stored, valid] = ["old", "new"];
  const tokens: unknown[] = [];
  const send = async ({ headers }: HttpRequest) => ({
    status: (tokens.push(headers["X-Consul-Token"]), tokens.at(-1) === valid ? 200 : 403),
    header: () => undefined,
    body: (async function* () {})(),
  });
  const host = {
    env: { CONSUL_HTTP_TOKEN_FILE: "f" },
    files: { read: async () => new TextEncoder().encode(stored), size: async () => stored.length },
    transports: { open: () => ({ send }) },
    clock: new ManualClock(),
  };
  const client = await connect({ host, flags: {}, defer: () => {} } as unknown as ConnectContext);
  const read = () => client.send(apiRoute("GET /v1/status/leader"));
  expect(await rejection(read())).toThrow("403");
  stored = "new";
  await read();
  await read();
  [stored, valid] = ["", "newer"];
  expect(await rejection(read())).toThrow("403");
  expect(tokens).toEqual(["old", "old", "new", "new", "new"]);
});
