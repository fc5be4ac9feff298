import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

test.each([
  "lock -datacenter=dc2 job true",
  "barrier -datacenter=dc2 -count=2 start",
  "queue run -datacenter=dc2 -namespace=shop q/ true",
])("%s binds its session to a server there", async (line) => {
  const { sent } = await runFake(line.split(" "), {
    respond: ({ target, body }) => {
      if (target.startsWith("/v1/status/")) return { body: "true" };
      if (target.startsWith("/v1/agent/self")) return { body: '{"Config": {"NodeName": "n"}}' };
      if (target.startsWith("/v1/health/service/consul")) {
        return { body: target.includes("ns=shop") ? "[]" : '[{"Node": {"Node": "s2"}}]' };
      }
      if (!target.startsWith("/v1/session/")) return { status: 404, headers: { "x-consul-index": "1" } };
      // The denial ends the command.
      return body.includes("s2") ? { status: 403 } : { status: 500, body: "Missing node registration" };
    },
  });
  const creation = sent.findLast(({ target }) => target.startsWith("/v1/session/create"));
  expect(JSON.parse(creation?.body ?? "{}")).toMatchObject({ Node: "s2", NodeChecks: [] });
});
