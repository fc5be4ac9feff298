import { expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { readsAll } from "./disclosure.ts";

test.each([
  ["dc1", true, true],
  ["dc2", true, false],
  ["dc2", false, true],
])("in %s with ACLs %p, an unlimited token of dc1 reads all: %p", (Datacenter, hasAcls, expected) => {
  const caller = { token: "t", authorizer: allowAll, hasAcls };
  expect(readsAll(caller, { method: healthServiceNodes, request: { Datacenter } }, "dc1")).toBe(expected);
});
