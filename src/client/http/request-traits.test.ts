import { expect, test } from "bun:test";
import { testSeeds } from "../../../test/support/seed.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import { areas, entriesOf } from "../../wire/api/table.ts";
import { routeTraits } from "../../wire/api/traits.ts";
import { traitsOf } from "./request-traits.ts";

const entries = areas.flatMap(entriesOf);
const parameters = Object.values(routeTraits).flatMap((row) => Object.keys(row.parameters ?? {}));
const pieces = [
  ...parameters.flatMap((name) => [`?${name}=1`, `&${name}=`]),
  ...Object.keys(routeTraits).map((name) => name.slice(name.indexOf("/"))),
  ..."/ .. # % %3F é".split(" "),
];

function nameOf(rng: Rng): string {
  return Array.from({ length: 1 + rng.below(5) }, () => pieces[rng.below(pieces.length)]).join("");
}

test.each(testSeeds(3))("names and values never change the traits of any route (seed %d)", (seed) => {
  const rng = seededRng(seed);
  for (const { method, path, operation } of entries) {
    for (let round = 0; round < (`${method} ${path}` in routeTraits ? 50 : 3); round += 1) {
      const given = Object.keys(operation.query ?? {}).filter(() => rng.chance(1, 4));
      const traitsWith = (text: () => string): object => {
        const query = Object.fromEntries(given.map((name) => [name, text()]));
        return {
          ...traitsOf(method, { path: path.replaceAll(/\{\w+\}/gu, text), query }),
          path,
        };
      };
      expect(traitsWith(() => nameOf(rng))).toEqual(traitsWith(() => "a"));
    }
  }
});

test("every route has its own declaration, and is keyed exactly if it accepts a key", () => {
  for (const { method, path, operation } of entries) {
    const name = `${method} ${path}`;
    const { repeat, acceptsKey } = traitsOf(method, { path, query: {} });
    const declared = routeTraits[name]?.repeat ?? (method === "GET" ? "safe" : "never");
    const isKeyed = "idempotency-key" in (operation.query ?? {});
    expect([name, repeat, acceptsKey]).toEqual([name, declared, isKeyed]);
  }
});

test("a declaration has one trailing variable at most, and covers no other route", () => {
  const names = entries.map(({ method, path }) => `${method} ${path}`);
  for (const name of Object.keys(routeTraits)) {
    const prefix = name.replace(/\{\w+\}$/u, "");
    expect(prefix).not.toContain("{");
    expect(names.filter((one) => (prefix === name ? one === name : one.startsWith(prefix)))).toEqual([name]);
  }
});

test.each<[string, object]>([
  ["PUT /v1/kv/a dc ttl", { repeat: "keyed", features: ["proconsul"] }],
  ["PUT /v1/kv/a delay sequence", { features: ["coordination", "coordination"] }],
  ["PUT /v1/kv/a delay", { features: ["coordination"] }],
  ["PUT /v1/kv/a acquire cas", { repeat: "never" }],
  ["PUT /v1/kv/a queue acquire wait", { repeat: "safe", waitsFor: "lock" }],
  ["PUT /v1/kv/a renew", { repeat: "safe", isRenewal: true }],
  ["PUT /v1/kv/a add constructor", { repeat: "never" }],
  ["PUT /v1/barrier/a", { repeat: "never" }],
  ["PUT /v1/barrier/a round", { repeat: "safe" }],
  ["PUT /v1/agent/unknown", { repeat: "never", isNodeBound: true }],
  ["GET /v1/unknown", { repeat: "safe", isNodeBound: false }],
])("%s", (line, expected) => {
  const [method = "", path = "", ...names] = line.split(" ");
  const query = { release: undefined, shared: [], ...Object.fromEntries(names.map((name) => [name, ""])) };
  expect(traitsOf(method, { path, query })).toMatchObject(expected);
});
