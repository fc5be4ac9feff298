import { expect, test } from "bun:test";
import { findInvitation, renderInvitation } from "./invitation-text.ts";

test("an invitation is found among other words, unless it is truncated", () => {
  const [caHash, id, secret] = ["a".repeat(64), "b".repeat(12), "c".repeat(64)];
  const text = { role: "client", datacenter: "ams", domain: "consul", caHash, id, secret } as const;
  expect(findInvitation(`Run "join ${renderInvitation(text)}" there`)).toEqual(text);
  expect(findInvitation(renderInvitation(text).slice(0, -1))).toBeUndefined();
});
