import { expect, test } from "bun:test";
import { runFake, type FakeReply } from "../../testing/fake-host.ts";

const updated = {
  Node: "n1",
  ID: "web",
  Service: "web",
  Tags: [],
  Meta: {},
  Weights: { Passing: 5, Warning: 1 },
};
const replyWith = (fields: object): FakeReply => ({ body: JSON.stringify({ ...updated, ...fields }) });

test.each<[string, FakeReply, number, string]>([
  ["-id=web", {}, 1, "Nothing to update"],
  ["-id=web -lease=n/web -clear-tags", {}, 1, "either -id or -lease"],
  ["-id=web -datacenter=dc2 -clear-tags", {}, 1, "-datacenter requires -lease"],
  ["-id=web -clear-tags", replyWith({ FromFile: true }), 0, "A reload or restart undoes"],
  ["-id=web -meta=a=b", replyWith({ SyncError: "denied" }), 1, "the servers refused it: denied"],
  ["-id=web -weight=5", { status: 404, body: "Invalid URL path" }, 1, "requires Proconsul on"],
  ["-id=web -warning-weight=0", { status: 404, body: "Unknown service ID" }, 1, "on the instance's agent"],
  ["-lease=web -weight=5", {}, 1, '-lease must be NODE/SERVICE-ID, not "web"'],
  ["-lease=/web -weight=5", {}, 1, "-lease must be NODE/SERVICE-ID"],
  ["-lease=n1/ -weight=5", {}, 1, "-lease must be NODE/SERVICE-ID"],
  ["-lease=../web -weight=5", {}, 1, "-lease must be NODE/SERVICE-ID"],
  ["-lease=n1/a/b -weight=5", { status: 404, body: 'Unknown lease "n1/a/b"' }, 1, "no lease has this ID"],
  ["-lease=n1/web -weight=5", { status: 404, body: "" }, 1, "requires Proconsul on"],
])("services update %s", async (...[flags, reply, code, message]) => {
  const { exit, stderr } = await runFake(["services", "update", ...flags.split(" ")], {
    respond: () => reply,
  });
  expect(stderr).toContain(message);
  expect(exit).toBe(code);
});

test.each([
  ["web", true],
  ["parent", true],
  ["", true],
  ["other", false],
])("an override of %j hides the new weight: %p", async (ServiceID, isHidden) => {
  const overrides = {
    body: JSON.stringify([{ ServiceID, Weight: { Value: 9 } }]),
    headers: { "X-Consul-Index": "1" },
  };
  const { exit, stderr } = await runFake(["services", "update", "-id=web", "-weight=5"], {
    respond: ({ target }) =>
      target.startsWith("/v1/overrides") ? overrides : replyWith({ DestinationServiceID: "parent" }),
  });
  expect([exit, stderr.includes("holds the weight at 9")]).toEqual([0, isHidden]);
});
