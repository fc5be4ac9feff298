import { expect, test } from "bun:test";
import { HealthCheckDefinition } from "../definitions/check.ts";
import { HealthCheck, Node } from "../structs/catalog.ts";
import { ExternalMonitor } from "../structs/external-checks.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { assignChecks } from "./assignment.ts";
import { externalNodeMeta } from "./marks.ts";
import type { Monitors } from "./monitors.ts";
import { addressFilter } from "./networks.ts";

const nodes = [Node.make({ Node: "x", Meta: externalNodeMeta }), Node.make({ Node: "plain" })];

function monitorsOf(names: readonly string[], AllowedNetworks: readonly string[] = []): Monitors {
  const monitors = names.map((name) =>
    ExternalMonitor.make({ Node: name, NodeMeta: externalNodeMeta, AllowedNetworks }),
  );
  return { monitors, hasEsm: false };
}

function checkOf(definition: Partial<HealthCheckDefinition>, rest: Partial<HealthCheck> = {}): HealthCheck {
  return HealthCheck.make({
    Node: "x",
    CheckID: "c",
    Definition: HealthCheckDefinition.make(definition),
    ...rest,
  });
}

const assign = (...given: Parameters<typeof assignChecks>) => completeWork(assignChecks(...given));

test("shares are even, and a new monitor moves only its own", () => {
  const checks = Array.from({ length: 2_000 }, (_, at) => checkOf({ TCP: "db:1" }, { CheckID: `c${at}` }));
  const owners = (names: readonly string[]): readonly string[] =>
    assign({ nodes, checks }, monitorsOf(names)).map(({ monitor }) => monitor);
  const before = owners(["a1", "a2", "a3"]);
  const after = owners(["a4", "a3", "a2", "a1"]);
  expect(after.filter((owner, at) => owner !== "a4" && owner !== before[at])).toEqual([]);
  for (const name of ["a1", "a2", "a3", "a4"]) {
    expect(Math.abs(after.filter((owner) => owner === name).length - 500)).toBeLessThan(75);
  }
});

test("a check goes to a monitor that may reach its address", () => {
  const monitors = [
    ...monitorsOf(["a", "b", "c"], ["10.1.0.0/16"]).monitors,
    ...monitorsOf(["d"], ["fd00::/8"]).monitors,
  ];
  const checks = [checkOf({ HTTP: "https://user:10.1.0.1@[fd00::1]:8443/a@b" })];
  expect(assign({ nodes, checks }, { monitors, hasEsm: false })[0]?.monitor).toBe("d");
});

test.each<[string, HealthCheck, Monitors]>([
  ["no running agent", checkOf({ TCP: "db:1" }), monitorsOf([])],
  ["consul-esm holds", checkOf({ TCP: "db:1" }), { ...monitorsOf(["a"]), hasEsm: true }],
  [
    'lacks the metadata {"external-node":"true"}',
    checkOf({ TCP: "db:1" }, { Node: "plain" }),
    monitorsOf(["a"]),
  ],
  [
    'lacks the metadata {"external-probe":"true"}',
    checkOf({}, { CheckID: "externalNodeHealth" }),
    monitorsOf(["a"]),
  ],
  ["never run", checkOf({ TCP: "db:1", ScriptArgs: ["true"] }), monitorsOf(["a"])],
  ["has no HTTP", checkOf({ TTL: 1 }), monitorsOf(["a"])],
  ["10.2.0.1 is not in", checkOf({ GRPC: "10.2.0.1:1/a" }), monitorsOf(["a"], ["10.1.0.0/16"])],
])("a check is not run, because: %s", (reason, check, monitors) => {
  expect(assign({ nodes, checks: [check] }, monitors)).toMatchObject([
    { monitor: "", reason: expect.stringContaining(reason) as string },
  ]);
});

test("the default refuses the own host, link-local addresses and metadata networks in every spelling", () => {
  const refused = [
    "127.0.0.1",
    "::ffff:127.0.0.1",
    "0.0.0.0",
    "::",
    "::1",
    "169.254.0.7",
    "fe80::1",
    "fe80::1%eth0",
    "fd00:c1::7",
    "fd20:ce::7",
  ];
  expect([...refused, "10.0.0.1", "2001:db8::1"].filter(addressFilter([]))).toEqual([
    "10.0.0.1",
    "2001:db8::1",
  ]);
});
