/** `services exported-services`, `services imported-services` and `operator feature`. */
import { expect, test } from "bun:test";
import { runFake, type FakeOutcome } from "../../testing/fake-host.ts";

const run = (argv: readonly string[], reply: unknown): Promise<FakeOutcome> =>
  runFake(argv, { respond: () => ({ body: JSON.stringify(reply) }) });

test("lists exported and imported services", async () => {
  const rows = [{ Service: "web", Consumers: { Peers: ["east", "west"] } }];
  expect(await run(["services", "exported-services", "-filter=a"], rows)).toMatchObject({
    stdout: "Service  Consumer Peers\nweb      east, west\n",
    sent: [{ target: "/v1/exported-services?filter=a" }],
  });
  expect(JSON.parse((await run(["services", "exported-services", "-format=json"], rows)).stdout)).toEqual(
    rows,
  );
  expect(await run(["services", "imported-services"], [{ Service: "db", SourcePeer: "east" }])).toMatchObject(
    {
      stdout: "Service  Source Peer\ndb       east\n",
      sent: [{ target: "/v1/imported-services" }],
    },
  );
  const peering = { StreamStatus: { ExportedServices: ["db", "web"] } };
  expect((await run(["peering", "exported-services", "-name=west"], peering)).stdout).toBe("db\nweb\n");
});

test("setting a gate succeeds with a warning if it has no effect, and fails on a stale index", async () => {
  const Feature = { Name: "localized-dns", DesiredEnabled: true, Reason: "not-implemented" };
  const set = ["operator", "feature", "set", "-cas=3", "localized-dns", "enabled"];
  expect(await run(set, { Applied: true, Feature })).toMatchObject({
    exit: 0,
    stderr: expect.stringContaining("is not in effect (not-implemented)"),
    sent: [{ method: "PUT", target: "/v1/operator/feature/localized-dns?cas=3" }],
  });
  expect(await run(set, { Applied: false, Feature })).toMatchObject({
    exit: 1,
    stderr: "Feature gate was not updated because policy index 3 did not match\n",
  });
  expect(await run(["operator", "feature", "set", "consul-ai", "on"], {})).toMatchObject({
    exit: 1,
    sent: [],
  });
});
