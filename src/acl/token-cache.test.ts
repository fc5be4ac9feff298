import { expect, test } from "bun:test";
import { Retention } from "../lib/retention/retention.ts";
import { TokenCache } from "./token-cache.ts";

test("tokens displace other entries up to their share of the budget, and then each other", () => {
  const bytesMax = 8 * 2 * 1_536;
  const retention = new Retention(bytesMax);
  const others = retention.map<number, number>();
  const fill = () => Array.from({ length: 100 }, (_, at) => others.set(at, at));
  const evicted: string[] = [];
  const tokens = new TokenCache<string>(retention, (entry) => evicted.push(entry));
  fill();
  expect(others.size).toBe(24);
  for (const secret of ["a", "b", "a", "c"]) tokens.set(secret, secret);
  expect([others.size, retention.bytes, evicted]).toEqual([21, bytesMax, ["b"]]);
  fill();
  expect([...tokens].map(([secret]) => secret)).toEqual(["a", "c"]);
  for (const [secret] of tokens) tokens.delete(secret);
  others.clear();
  expect(retention.bytes).toBe(0);
});
