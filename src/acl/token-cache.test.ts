import { ruleAuthorizer } from "./rules/authorizer.ts";
import { expect, test } from "bun:test";
import { Retention } from "../lib/retention/retention.ts";
import { TokenCache } from "./token-cache.ts";

type Token = ReturnType<typeof token>;

function token(accessor: string, tokenNamespace = "", name = "") {
  const rules = [{ resource: "node", scope: "exact", name, level: "read" }] as const;
  const policies = [{ id: "", name: "", rules: { rules } }];
  return {
    authorizer: ruleAuthorizer({
      accessor,
      tokenNamespace,
      policies,
      defaultPolicy: "deny",
      keyListPolicy: false,
    }),
  };
}

test.each([
  { others: 2_000, kept: 13 },
  { others: 1_000, kept: 24 },
])("beside $others small tokens, a namespace keeps $kept with long rules", ({ others, kept }) => {
  const retention = new Retention();
  const tokens = new TokenCache<Token>(retention);
  const [small, large] = [token("small"), token("large", "team", "n".repeat(1_000_000))];
  for (let at = 0; at < others; at += 1) tokens.set(`small ${at}`, small);
  for (let at = 0; at < 50; at += 1) tokens.set(`large ${at}`, large);
  const count = (wanted: Token) => [...tokens].filter(([, entry]) => entry === wanted).length;
  expect([count(small), count(large)]).toEqual([others, kept]);
  expect(tokens.get("large 49")).toBe(large);
  expect(retention.bytes).toBeGreaterThan(16_000_000);
});

test("tokens displace other entries up to their share of the budget, and then each other", () => {
  const bytesMax = 8 * 2 * 1_536;
  const retention = new Retention(bytesMax);
  const others = retention.map<number, number>();
  const fill = () => Array.from({ length: 100 }, (_, at) => others.set(at, at));
  const evicted: string[] = [];
  const tokens = new TokenCache<Token>(retention, ({ authorizer }) => evicted.push(authorizer.accessor));
  fill();
  expect(others.size).toBe(24);
  for (const secret of ["a", "b", "a", "c"]) tokens.set(secret, token(secret));
  expect([others.size, retention.bytes, evicted]).toEqual([21, bytesMax, ["b"]]);
  fill();
  expect([...tokens].map(([secret]) => secret)).toEqual(["a", "c"]);
  for (const [secret] of tokens) tokens.delete(secret);
  others.clear();
  expect(retention.bytes).toBe(0);
});

test("the newest token stays, even if it alone exceeds the budget", () => {
  const tokens = new TokenCache<{ authorizer: { tokenNamespace: string; ruleBytes: number } }>(
    new Retention(),
  );
  for (let at = 0; at < 2_000; at += 1) {
    tokens.set(`small ${at}`, { authorizer: { tokenNamespace: "", ruleBytes: 0 } });
  }
  tokens.set("large", { authorizer: { tokenNamespace: "team", ruleBytes: 2 ** 25 } });
  expect(tokens.get("large")).toBeDefined();
});
