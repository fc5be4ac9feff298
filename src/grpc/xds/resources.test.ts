import { expect, test } from "bun:test";
import { must } from "../../lib/assert.ts";
import { completeWork, isSliced, startWork, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import { loadAssignment } from "../../mesh/envoy/endpoints.ts";
import type { Message } from "../../mesh/envoy/proto.ts";
import { resourceTypes } from "../../mesh/envoy/resources.ts";
import { instance } from "../../mesh/envoy/testing/states.ts";
import { readEnvoySchema } from "../../runtime/envoy/schema.ts";
import { EnvoyCodec } from "../../wire/envoy/codec.ts";
import { versioned, type SharedResources, type Versioned } from "./resources.ts";

const codec = new EnvoyCodec(await readEnvoySchema());
const none = new Map();

function fixture(
  count: number,
  { addressOf = (at: number): string => `10.0.${at >> 8}.${at & 255}`, isFailoverStep = false } = {},
) {
  const shared: SharedResources = {
    assignments: new WeakMap(),
    versioned: new WeakMap(),
    encoded: new WeakMap(),
    charge: () => undefined,
  };
  const nodes = Array.from({ length: count }, (_, at) =>
    instance("db", { address: addressOf(at), status: at % 3 === 0 ? "critical" : "passing" }),
  );
  const viewer = { here: { datacenter: "dc1" }, warn: () => undefined, assignments: shared.assignments };
  const version = (message: Message): MaybeSliced<Versioned> =>
    startWork(
      versioned(
        { cluster: none, listener: none, route: none, secret: none, endpoint: new Map([["db", message]]) },
        { shared, encode: (name, json) => codec.encode(name, json) },
      ),
    );
  return {
    shared,
    version,
    assignment: loadAssignment("db", { nodes, onlyPassing: false, isFailoverStep }, viewer),
  };
}

test.each([
  [513, false],
  [640, true],
])("%i endpoints get in slices the version and bytes that they get at once", (count, isFailoverStep) => {
  const { shared, version, assignment } = fixture(count, { isFailoverStep });
  const [first, second] = [version(assignment), version(assignment)];
  expect([isSliced(first), isSliced(second)]).toEqual([true, true]);
  const sliced = must(completeWork(first).resources.endpoint.get("db"), "it was given");
  expect(completeWork(second).resources.endpoint.get("db")).toBe(sliced);
  expect(isSliced(version(assignment))).toBe(false);
  const plain = JSON.parse(JSON.stringify(sliced.value)) as Message;
  expect("policy" in plain).toBe(isFailoverStep);
  expect(plain).toHaveProperty(["endpoints", 0, "lbEndpoints", "length"], count);
  expect(completeWork(version(plain)).resources.endpoint.get("db")?.version).toBe(sliced.version);
  expect(Buffer.from(shared.encoded.get(sliced) ?? [])).toEqual(
    Buffer.from(codec.encode(resourceTypes.endpoint, JSON.stringify(plain))),
  );
});

test("a long list without a usable address has no endpoints", () => {
  const { version, assignment } = fixture(513, { addressOf: () => "db.example" });
  const sliced = completeWork(version(assignment)).resources.endpoint.get("db");
  const empty = { clusterName: "db", endpoints: [{ lbEndpoints: [] }] };
  expect(sliced?.version).toBe(
    must(completeWork(version(empty)).resources.endpoint.get("db"), "it was given").version,
  );
});

test("a short list does not pause", () => {
  const { version, assignment } = fixture(512);
  expect(isSliced(version(assignment))).toBe(false);
});
