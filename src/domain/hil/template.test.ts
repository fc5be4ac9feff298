import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { HilError } from "./parse.ts";
import measured from "./testdata/templates-1.16.json";
import { HilTemplate, type HilNames, type HilScope } from "./template.ts";
import { TextBudget, TextBudgetError } from "./text-budget.ts";
import { textBudgetChars } from "../size-limits.ts";

const names: HilNames = {
  variables: new Set(["name.full", "name.prefix", "name.suffix", "agent.segment"]),
  functions: new Set(["match"]),
};

/** Builds the scope of a query template named `t-` with the pattern `^t-(.*)-([^-]+)?$`. */
function scopeOf(name: string): HilScope {
  const variables: Readonly<Record<string, string>> = {
    "name.full": name,
    "name.prefix": "t-",
    "name.suffix": name.slice(2),
    "agent.segment": "",
  };
  const matches = /^t-(.*)-([^-]+)?$/.exec(name) ?? [];
  return {
    variable: (variable) => variables[variable] ?? "",
    call: (_, argument) => matches[Number(argument)] ?? "",
    budget: new TextBudget(),
  };
}

/** Renders with the template's own name first, as validation on creation does. */
function rendered(template: string, name: string): string {
  const checked = HilTemplate.parse(template).check(names);
  checked.evaluate(scopeOf("t-"));
  return checked.render(scopeOf(name));
}

describe("templates match Consul 1.16.4", () => {
  expect(measured.length).toBeGreaterThan(100);
  test.each(measured)("$template", ({ template, text, refused }) => {
    if (refused === undefined) expect(rendered(template, "t-web-1")).toBe(text ?? "");
    else expect(() => rendered(template, "t-web-1")).toThrow(new HilError(refused));
  });

  test.each(measured.filter(({ refused }) => refused !== undefined))(
    "$template parses: $readable",
    ({ template, readable }) => {
      const read = (): HilTemplate => HilTemplate.parse(template);
      if (readable === true) expect(read()).toBeInstanceOf(HilTemplate);
      else expect(read).toThrow(HilError);
    },
  );
});

// Consul accepts these templates, but aborts the request that uses one.
test.each([
  ['${1 < "2"}', "true"],
  ['${true ? "7" : 1}', "7"],
  ['${"0x10"+0}', "16"],
  ['${"010"+0}', "8"],
  ['${-"3"}', "-3"],
])("%s is %s", (template, text) => {
  expect(rendered(template, "t-web-1")).toBe(text);
});

test("any input either renders or throws HilError", async () => {
  const piece = fc.constantFrom(
    ...'${|}|"|\\|$|(|)|[|]|name.full|match|1|2.5|true| |\n|+|-|*|/|%|?|:|==|!=|<|>=|&&|!|,|.|é|😀'.split(
      "|",
    ),
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 14 }), (pieces) => {
      try {
        expect(typeof rendered(`\${${pieces.join("")}`, "t-a-b")).toBe("string");
      } catch (error) {
        expect(error).toBeInstanceOf(HilError);
      }
    }),
    { numRuns: 750 },
  );
});

test("a string without dollar signs renders unchanged", async () => {
  await fc.assert(
    fc.property(
      fc.string().filter((text) => !text.includes("$")),
      (text) => {
        expect(rendered(text, "t-a-b")).toBe(text);
      },
    ),
  );
});

test("excessive nesting is rejected", () => {
  for (const deep of [
    `\${${"(".repeat(5_000)}1${")".repeat(5_000)}}`,
    `\${${"-".repeat(5_000)}1}`,
    '${"'.repeat(5_000),
  ]) {
    expect(() => HilTemplate.parse(deep)).toThrow(HilError);
  }
});

test.each([
  ["a sum", `${"1+".repeat(100_000)}1`, "100001"],
  ["a conjunction", `${"true&&".repeat(50_000)}false`, "false"],
  ["comparisons", `1==1${"==true".repeat(50_000)}`, "true"],
  ["integers that become floats", `${"1+".repeat(50_000)}0.5+1`, "50001.5"],
])("a long chain needs no stack: %s", (_, expression, text) => {
  expect(rendered(`\${${expression}}`, "t-a")).toBe(text);
});

test.each([
  ["a literal", `\${${"9".repeat(400_000)}}`, "value out of range"],
  ["a string", `\${"${"9".repeat(400_000)}"+1}`, "value out of range"],
  ["a hexadecimal string", `\${"0x${"f".repeat(400_000)}"+1}`, "value out of range"],
  ["a malformed float", `\${"${"9".repeat(400_000)}x"+1.5}`, "invalid syntax"],
])("a long number is an ordinary error: %s", (_, template, problem) => {
  expect(() => rendered(template, "t-a")).toThrow(HilError);
  expect(() => rendered(template, "t-a")).toThrow(problem);
});

test("leading zeros do not count toward a number's size", () => {
  const zeros = "0".repeat(100);
  expect(rendered(`\${${zeros}7+"0x${zeros}10"+"0b${"1".repeat(62)}"*0}`, "t-a")).toBe("23");
});

describe("the text budget", () => {
  const name = "0".repeat(textBudgetChars / 16);
  const evaluate = (template: string) => () =>
    HilTemplate.parse(template).check(names).evaluate(scopeOf(name));

  test("never changes, since apply depends on it", () => {
    expect(textBudgetChars).toBe(16_777_216);
  });

  test.each([
    ["concatenation", (count: number) => `\${"${"${name.full}".repeat(count)}"}`],
    ["comparison", (count: number) => '${name.full == ""}'.repeat(count)],
    ["conversion", (count: number) => `\${1${"+name.full".repeat(count)}}`],
  ])("counts %s", (_, template) => {
    expect(evaluate(template(16))).not.toThrow();
    expect(evaluate(template(17))).toThrow(TextBudgetError);
  });

  test("counts the output only where it is built", () => {
    const template = "${name.full}".repeat(12_000);
    expect(evaluate(template)).not.toThrow();
    expect(() => rendered(template, name)).toThrow(TextBudgetError);
  });
});
