import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { parseStoredRules, parseRules, RulesError } from "./parse.ts";

const read = { resource: "key", scope: "exact", name: "a", level: "read" } as const;

describe("equivalent syntaxes of one rule", () => {
  test.each([
    'key "a" { policy = "read" }',
    'key = { a = { policy = "read" } }',
    'KEY "a" { Policy = "READ" }',
    'key "a" { policy = "read" note = "x" }\nbogus "x" { policy = "read" }\nservice_owner = "me"',
    '{"key":{"a":{"policy":"read"}}}',
    '{"key":[{"a":[{"policy":"read"}]}]}',
    '\ufeffkey "a" {\r\n  policy = "read"\r\n}\r\n',
    'key "a" { policy = "read" }\nsentinel { x = 1 }\nnamespace "n" { policy = "write" }',
  ])("%s", (text) => {
    expect(parseRules(text).rules).toEqual([read]);
  });
});

test("empty text yields no rules", () => {
  expect(parseRules("").rules).toEqual([]);
  expect(parseRules('acl = ""').rules).toEqual([]);
});

// Recorded from Consul 1.16.4, except for malformed JSON, which Consul parses in part.
const mistakes: readonly { readonly text: string; readonly message: string }[] = [
  { text: 'acl = "list"', message: 'Invalid acl policy: "list"' },
  { text: 'agent "n" {}', message: 'Invalid agent policy: &acl.AgentRule{Node:"n", Policy:""}' },
  {
    text: 'key_prefix "k" { policy = "all" }',
    message:
      'Invalid key_prefix policy: &acl.KeyRule{Prefix:"k", Policy:"all", EnterpriseRule:acl.EnterpriseRule{}}',
  },
  {
    text: 'service "s" { policy = "read" intentions = "list" }',
    message:
      'Invalid service intentions policy: &acl.ServiceRule{Name:"s", Policy:"read", Intentions:"list", EnterpriseRule:acl.EnterpriseRule{}}',
  },
  {
    text: "key",
    message:
      "Failed to parse ACL rules: At 1:5: key 'key' expected start of object ('{') or assignment ('=')",
  },
  {
    text: 'acl { policy = "read" }',
    message: "Failed to parse ACL rules: At 1:7: root.acl: unknown type for string *ast.ObjectList",
  },
  {
    text: 'key = "read"',
    message: "Failed to parse ACL rules: At 1:7: unknown slice type: *ast.LiteralType",
  },
];

describe("invalid rules", () => {
  test.each(mistakes)("$text", ({ text, message }) => {
    expect(() => parseRules(text)).toThrow(message);
  });
});

describe("a policy that would be decoded only in part", () => {
  test.each([
    [
      'key_prefix "" { policy = "read" }\r\nkeyprefix "s/" { policy = "deny" }',
      '2:1: "keyprefix" is not a known resource; did you mean "key_prefix"?',
    ],
    ['services "a" { policy = "write" }', '1:1: "services" is not a known resource; did you mean "service"?'],
    [
      'kv_prefix "a" { policy = "write" }',
      '1:1: "kv_prefix" is not a known resource; did you mean "key_prefix"?',
    ],
    ['operater = "read"', '1:1: "operater" is not a known resource; did you mean "operator"?'],
    ['tenant "n" { key "a" { policy = "deny" } }', '1:1: "tenant" is not a known resource, so its denial'],
    [
      String.raw`{"Name":"x","Rules":"key \"a\" { policy = \"write\" }"}`,
      '1:13: "Rules" is not a known resource: this looks like a whole policy',
    ],
    ['key_prefix { policy = "deny" }', '1:14: the rule has no name: write key_prefix "NAME"'],
    ['{"service": {"policy": "deny"}}', "1:14: the rule has no name"],
    ['key "a" "b" "c" { policy = "deny" }', "1:9: a rule has one name, not 3"],
    ['key "a" { policy = "deny"\n Policy = "read" }', '2:2: "Policy" is set twice'],
    ['{"key": {"a": {"policy": "deny", "policy": "read"}}}', '1:34: "policy" is set twice'],
    [
      'service "a" { policy = "read" intentions = "deny" intentions = "read" }',
      '1:51: "intentions" is set twice',
    ],
    ['acl = "deny"\nacl = "write"', '2:1: "acl" is set twice'],
    ['service "a" { policy = "read" intention = "deny" }', '1:31: "intention" is not a field of service'],
    ['key "a" { policy = "read" key "b" { policy = "write" } }', "1:27: a rule for key cannot be inside"],
  ])("%j is refused, and still read if it is stored", (text, message) => {
    expect(() => parseRules(text)).toThrow(`Failed to parse ACL rules: At ${message}`);
    expect(() => parseStoredRules(text)).not.toThrow();
  });

  test("keeps its meaning if it is stored", () => {
    expect(parseStoredRules('key "a" { policy = "deny"\n policy = "read" }').rules).toEqual([read]);
  });

  test("is not one that repeats a whole rule", () => {
    const text = 'acl = "read"\nkey "a" { policy = "read" }\n';
    expect(parseRules(text + text).rules).toHaveLength(3);
  });
});

test.each(["", "a = ", '{"a":'])("100,000 brackets after %j exceed the nesting limit", (start) => {
  expect(() => parseRules(start + "[".repeat(100_000))).toThrow(
    "Request cannot be stored: ACL rules are nested deeper than 200 levels",
  );
});

test("a stored policy is parsed as leniently as in Consul", () => {
  const broken = '{"key": {"a": {"policy": "read"}} "operator": "write"}';
  expect(parseStoredRules(broken).rules).toEqual([read]);
  expect(() => parseStoredRules('{acl: "read"}')).toThrow("1:4: illegal char");
});

test("arbitrary text parses or throws RulesError", async () => {
  const bit = fc.constantFrom(
    "{",
    "}",
    "[",
    "]",
    '"',
    ":",
    ",",
    "=",
    " ",
    "\n",
    "\\",
    "key",
    "policy",
    '"read"',
    "null",
    "1",
  );
  await fc.assert(
    fc.property(fc.array(fc.oneof(bit, fc.string()), { maxLength: 30 }), fc.boolean(), (bits, isJson) => {
      try {
        parseRules((isJson ? "{" : "") + bits.join(""));
      } catch (error) {
        expect(error).toBeInstanceOf(RulesError);
      }
    }),
    { numRuns: 125 },
  );
});
