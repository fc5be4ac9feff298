import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { costOf, GoRegexp, matchCostOf, partsMax } from "./regexp.ts";

function compiled(source: string): GoRegexp {
  const regexp = GoRegexp.compile(source);
  if ("problem" in regexp) throw new Error(regexp.problem);
  return regexp;
}

test.each<[source: string, text: string, holds: boolean]>([
  ["", "", true],
  ["", "x", true],
  ["f[12]$", "cat-f1", true],
  ["(?i)WEB", "my-web", true],
  ["(?i)straße", "STRASSE", false],
  ["a(?i)b|c", "C", true],
  ["(?i:a)b", "aB", false],
  [".", "\n", false],
  [".", "\r", true],
  ["(?s).", "\n", true],
  ["(?s-s).", "\n", false],
  ["(?m)^b$", "a\nb\nc", true],
  ["^b$", "a\nb\nc", false],
  ["\\Aweb\\z", "web", true],
  ["\\Aweb\\z", "web2", false],
  ["(?P<n>a)b", "ab", true],
  ["(?:a|b)+c", "ababc", true],
  ["^(?:a|b)+c$", "abxc", false],
  ["^[[:alpha:]_]+$", "ab_c", true],
  ["^[[:^alpha:]]$", "5", true],
  ["^[^[:digit:]]$", "5", false],
  ["^[]a]+$", "]a", true],
  ["^[^]a]+$", "]a", false],
  ["^[a-c-]+$", "a-c", true],
  ["^[\\]\\-x]+$", "]-x", true],
  ["^[^a]$", "\n", true],
  ["(?i)^[^a]$", "A", false],
  ["a{,2}", "a{,2}", true],
  ["^a{2}$", "aa", true],
  ["^a{2,3}$", "aaaa", false],
  ["^a{2,}$", "aaaa", true],
  ["^(a{0})$", "", true],
  ["^a*?b+?c??$", "aabb", true],
  ["a\\-b", "a-b", true],
  ["\\Qa.b\\E$", "a.b", true],
  ["\\Qa.b\\E$", "axb", false],
  ["\\x41\\x{42}\\103\\0", "ABC\0", true],
  ["^\\s$", "\u00a0", false],
  ["^\\pL+$", "é", true],
  ["^\\p{Greek}$", "α", true],
  ["^\\P{Greek}$", "α", false],
  ["^\\p{^Lu}$", "A", false],
  ["}]", "}]", true],
  ["^.$", "😀", true],
  ["\\bweb\\b", "a web b", true],
  ["\\bweb\\b", "webs", false],
  ["a\\Bb", "ab", true],
  ["^(a|)*$", "aaa", true],
  ["(|a)+", "", true],
])("%p on %p: %p", (source, text, holds) => {
  expect(compiled(source).test(text)).toBe(holds);
});

test.each([
  ["(?=a)", "invalid or unsupported Perl syntax: `(?=`"],
  ["(?<!a)", "invalid named capture: `(?<!a)`"],
  ["(a)\\1", "invalid escape sequence: `\\1`"],
  ["\\y", "invalid escape sequence: `\\y`"],
  ["a{1001}", "invalid repeat count: `{1001}`"],
  ["a{2,1}", "invalid repeat count: `{2,1}`"],
  ["(a{40}){40}", "invalid repeat count: `{40}`"],
  ["[a", "missing closing ]: `[a`"],
  ["[z-a]", "invalid character class range: `z-a`"],
  ["[[:nope:]]", "invalid character class range: `[:nope:]`"],
  ["a**", "invalid nested repetition operator: `**`"],
  ["a{2}{3}", "invalid nested repetition operator: `{2}{3}`"],
  ["\\", "trailing backslash at end of expression"],
  ["*", "missing argument to repetition operator: `*`"],
  ["a|*", "missing argument to repetition operator: `*`"],
  ["\\Q\\E*", "missing argument to repetition operator: `*`"],
  ["(?i)*", "missing argument to repetition operator: `*`"],
  ["(+)", "missing argument to repetition operator: `+`"],
  ["(a", "missing closing ): `(a`"],
  ["a)", "unexpected ): `a)`"],
  ["\\p{Nope}", "invalid character class range: `\\p{Nope}`"],
  ["\\x{110000}", "invalid escape sequence: `\\x{110000`"],
])("refuses %p", (source, problem) => {
  expect(GoRegexp.compile(source)).toEqual({ problem: `error parsing regexp: ${problem}` });
});

test.each([
  ["parentheses", "(".repeat(2_000)],
  ["repetitions in groups", "((a{1,1000}b{1,1000}c{1,1000}){1})((d{1,1000}e{1,1000}f{1,1000}))"],
  ["repetitions in a row", "a{0,1000}".repeat(400)],
  ["repetitions within each other", "((ab(c[d)]{9}){9}){9}){9}"],
  ["a long text, repeated", `(${"a".repeat(600)}){9}`],
])("refuses too many %s", (_, source) => {
  expect(GoRegexp.compile(source)).toEqual({ problem: expect.stringContaining("error parsing regexp: ") });
});

test.each(["^[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}$", "\\{1000}[{1000}]\\Q{1000}{1000}{1000}\\E"])(
  "accepts patterns that only look large: %p",
  (source) => void compiled(source),
);

describe("hostile patterns", () => {
  test.each(["(a+)+$", "(a|a)*$", "(a*)*b", "(a|aa)+$", "^(.*)*x$", "(x?){500}x{400}"])(
    "%p takes linear time",
    (source) => {
      const regexp = compiled(source);
      const startedAt = performance.now();
      regexp.test(`${"a".repeat(500)}!`);
      expect(performance.now() - startedAt).toBeLessThan(1_000);
    },
  );
});

test("any input either compiles or returns a problem", async () => {
  const piece = fc.constantFrom(...Array.from("ab^$.|()[]{}*+?\\-:,012piQEdwPx<>!=😀"));
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 16 }), fc.string({ maxLength: 10 }), (pieces, text) => {
      const regexp = GoRegexp.compile(pieces.join(""));
      if (!("problem" in regexp)) regexp.test(text);
    }),
    { numRuns: 750 },
  );
});

test.each<[source: string, text: string, groups: readonly string[] | undefined]>([
  ["^geo-db-(.*?)-([^\\-]+?)$", "geo-db-mysql-master", ["geo-db-mysql-master", "mysql", "master"]],
  ["(a+)(b+)?", "xaay", ["aa", "aa", ""]],
  ["(a+?)(a*)", "aaa", ["aaa", "a", "aa"]],
  ["(?U)(a+)(a*)", "aaa", ["a", "a", ""]],
  ["(?U)(a+?)(a*?)", "aaa", ["aaa", "aaa", ""]],
  ["a|ab", "ab", ["a"]],
  ["(?:a|b|c)(d)", "zcd", ["cd", "d"]],
  ["(?P<name>x)(?:y)(z)", "xyz", ["xyz", "x", "z"]],
  ["(a|(b))+", "ab", ["ab", "b", "b"]],
  ["(😀.)", "a😀é", ["😀é", "😀é"]],
  ["x", "y", undefined],
  ["", "y", [""]],
  ["(a{2,3})(a*)", "aaaa", ["aaaa", "aaa", "a"]],
  ["(a{2,3}?)(a*)", "aaaa", ["aaaa", "aa", "aa"]],
  // Recorded from Go: submatches of repetitions that can match the empty string.
  ["(|a)*", "aaa", ["", ""]],
  ["(|a)+", "aaa", ["", ""]],
  ["(a|)+", "aaa", ["aaa", "a"]],
  ["(a*)*", "b", ["", ""]],
])("%p on %p: %p", (source, text, groups) => {
  expect(compiled(source).match(text)).toEqual(groups === undefined ? undefined : [...groups]);
});

describe("costs", () => {
  test.each([
    ["ranges beyond ASCII that ignore case", `(?i)[${"!-\u07ff".repeat(300)}]`],
    ["such ranges in short classes", `(?i)${"[A-\\xff]".repeat(300)}`],
    ["unfinished names of classes", `[${"[:".repeat(3_500)}x]`],
    ["one long class", `[${"\\W".repeat(30_000)}]`],
    ["a repetition across flags", `(?:${"a?".repeat(20)})(?i){1000}`],
    ["a repetition across an empty quotation", `(?:${"a?".repeat(20)})\\Q\\E{500}`],
    ["repetitions of a repetition", "(?:abcdefgh)*(?){30}(?){30}"],
    ["a repetition behind a range that ends in a bracket", "[+-[:alpha:](?:abcdefgh){1000}]"],
  ])("a request may not compile %s", (_, source) => {
    expect(costOf(source)).toBeGreaterThan(partsMax);
    expect(GoRegexp.compileBounded(source)).toEqual({ problem: expect.stringContaining("too large") });
    // Apply compiles stored patterns, and must accept what earlier releases did.
    compiled(source);
  });

  test("ordinary classes are cheap", () => {
    expect(costOf("(?i)^[a-z0-9_.-]+@[а-я]+$")).toBeLessThan(40);
  });

  test("a named class after a hyphen is cheap", () => {
    expect(costOf(String.raw`(?i)[-[:alnum:]]{1,63}\.[-[:alnum:]\.]{1,63}`)).toBeLessThan(200);
  });

  test("a match counts a repetition across flags", () => {
    expect(matchCostOf("(?:abcdefgh)(?){100}")).toBeGreaterThanOrEqual(800);
  });

  test("groups make each step of a match more costly", () => {
    expect(matchCostOf("a*".repeat(300))).toBe(600);
    expect(matchCostOf("(a*)".repeat(300))).toBe(27_900);
    expect(matchCostOf("[(]\\(")).toBe(2);
  });
});

// The state machine compiles a query template's pattern, so all releases must refuse the same ones.
test.each([
  ["[[:]", "[:]"],
  ["[^[:]+", "[:]"],
  ["[][:]", "[:]"],
  ["[:[:]", "[:]"],
  ["[a-z[:digit:][:]", "[:]"],
  ["[[:][[:alpha:]]", "[:]"],
  ["[[:](", "[:]"],
  ["[[:][[::]]", "[:]"],
  ["[[::]][[:]", "[::]"],
  ["[[:a[:]", "[:a[:]"],
])("%s is refused, as in every release of this data format", (source, name) => {
  expect(GoRegexp.compile(source)).toEqual({
    problem: `error parsing regexp: invalid character class range: \`${name}\``,
  });
});

test.each([
  ["a[:]b", "a:b"],
  ["[a][:]", "a:"],
  ["[\\[:]", "["],
  ["[+-[:]", "A"],
  ["\\[[:]", "[:"],
  ["\\Q[[:]\\E", "[[:]"],
  ["[[:a]", "["],
])("%s is accepted, as in every release of this data format", (source, text) => {
  const regexp = GoRegexp.compile(source);
  expect(regexp instanceof GoRegexp && regexp.match(text)).toEqual([text]);
});
