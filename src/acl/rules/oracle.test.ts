/** Compares rule lookups with a brute-force implementation over all rules and names. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { ruleAuthorizer } from "./authorizer.ts";
import { levels, type Level, type Rule } from "./rule-set.ts";

const letters = ["a", "b", "z"];
/** Rules use only `a` and `b`, so some name always lacks a rule of its own. */
const names = [
  "",
  ...letters,
  ...letters.flatMap((one) => pairs(one)),
  ...letters.flatMap((one) => pairs(one).flatMap(pairs)),
];

function pairs(start: string): readonly string[] {
  return letters.map((letter) => start + letter);
}

const ruleArbitrary: fc.Arbitrary<Rule> = fc.record({
  resource: fc.constant("key" as const),
  scope: fc.constantFrom("exact" as const, "prefix" as const),
  name: fc.constantFrom("", "a", "b", "aa", "ab", "bb"),
  level: fc.constantFrom(...levels),
});

function decides(rules: readonly Rule[], name: string): Level | undefined {
  const exact = rules.filter((rule) => rule.scope === "exact" && rule.name === name);
  const prefixes = rules.filter((rule) => rule.scope === "prefix" && name.startsWith(rule.name));
  const longest = Math.max(...prefixes.map((rule) => rule.name.length));
  const deciding = exact.length > 0 ? exact : prefixes.filter((rule) => rule.name.length === longest);
  const found = deciding.map((rule) => rule.level);
  return found.includes("deny") ? "deny" : levels.findLast((level) => found.includes(level));
}

test("may, mayAll and maySome agree with the brute-force result", async () => {
  const sets = fc.array(fc.array(ruleArbitrary, { maxLength: 5 }), { maxLength: 3 });
  await fc.assert(
    fc.property(
      sets,
      fc.constantFrom("read", "list", "write"),
      fc.boolean(),
      (policies, wanted, isAllowed) => {
        const authorizer = ruleAuthorizer({
          accessor: "",
          policies: policies.map((rules, index) => ({ id: `${index}`, name: "", rules: { rules } })),
          defaultPolicy: isAllowed ? "allow" : "deny",
          keyListPolicy: true,
        });
        const permission = `key:${wanted}` as const;
        const may = new Map(
          names.map((name) => {
            const level = decides(policies.flat(), name);
            return [name, level === undefined ? isAllowed : levels.indexOf(level) >= levels.indexOf(wanted)];
          }),
        );
        const every = (prefix: string): boolean =>
          names.every((name) => !name.startsWith(prefix) || may.get(name) === true);
        for (const [name, expected] of may) {
          expect(authorizer.may(permission, name)).toBe(expected);
          if (name.length < 3) expect(authorizer.mayAll(permission, name)).toBe(every(name));
        }
        expect(authorizer.maySome(permission)).toBe([...may.values()].includes(true));
      },
    ),
    { numRuns: 125 },
  );
});
