import { expect, test } from "bun:test";
import { translateLegacyRules } from "./parse.ts";

const app = 'key_prefix "app/" { policy = "read" }';

test.each([
  ['key "app/" { policy = "read" }', app],
  ['KEY "app/" { Policy = "READ" }', app],
  ['{"key": {"app/": {"policy": "read"}}}', app],
  ['key "node" { policy = "list" }', 'key_prefix "node" { policy = "list" }'],
  ['{"key": {"service": {"policy": "deny"}}}', 'key_prefix "service" { policy = "deny" }'],
  ['acl = "write"\nmesh = "write"\nkey_prefix "" { policy = "write" }\nkey "app/" { policy = "read" }', app],
  [
    'service "" { policy = "read" intentions = "deny" }\noperator = "read"',
    'operator = "read"\nservice_prefix "" { policy = "read", intentions = "deny" }',
  ],
  ["# nothing", ""],
])("translates the legacy rules %j", (legacy, expected) => {
  expect(translateLegacyRules(legacy)).toBe(expected);
});

test.each([
  ['key "a" {', "Failed to parse"],
  ['node "a" { policy = "list" }', "Invalid node policy"],
  ['key "a" { policy = "write" sentinel { code = "main = false" } }', "Sentinel"],
  ['key "a" { policy = "WRITE" }\nkey "a" { policy = "read" }', "lower case"],
  ['operator = "WRITE"', "lower case"],
  ['keyring = "Read"', "lower case"],
  ['service "a" { policy = "READ" }', "lower case"],
  ['key "a\\xff" { policy = "deny" }', "UTF-8"],
])("refuses the legacy rules %j", (legacy, problem) => {
  expect(() => translateLegacyRules(legacy)).toThrow(problem);
});
