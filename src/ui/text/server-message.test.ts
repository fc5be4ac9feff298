import { expect, test } from "bun:test";
import { cleanServerMessage } from "./server-message.ts";

test.each([
  ["rpc error making call: rpc error making call: ACL not found", "ACL not found"],
  ["rpc error: code = NotFound desc = no such peering", "no such peering"],
  [
    'Invalid key policy: &acl.KeyRule{Prefix:"a:{b}", Policy:"reed", EnterpriseRule:acl.EnterpriseRule{}}',
    'Invalid key policy: Prefix "a:{b}", Policy "reed"',
  ],
  ['Permission denied on "app/{x}"', 'Permission denied on "app/{x}"'],
])("cleans %s", (message, cleaned) => {
  expect(cleanServerMessage(message)).toBe(cleaned);
});
