import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { parseSettingsText } from "../wire/hcl/settings-text.ts";
import { decodeSettings } from "./decode.ts";
import { fileSchema } from "./schema.ts";
import { testLoad } from "./testing/kit.ts";
import { ConfigError } from "./problems.ts";
import type { SettingTree } from "./settings.ts";

test.each(["constructor", "toString", "__proto__", "hasOwnProperty"])(
  "%s is an unknown key like any other",
  (key) => {
    const file = JSON.parse(`{"${key}":{},"service":{"name":"a","${key}":1}}`) as SettingTree;
    expect(decodeSettings(fileSchema, file).unknownKeys).toEqual([`service.${key}`, key]);
  },
);

test("the exact spelling of a key wins over another one", () => {
  const { tree, unknownKeys } = decodeSettings(fileSchema, { SERVER: false, server: true, Node_Name: "a" });
  expect([tree, unknownKeys]).toEqual([{ server: true, node_name: "a" }, []]);
});

test("unwraps single-element lists in free-form objects", () => {
  const { tree } = decodeSettings(fileSchema, {
    watches: [{ args: ["x"], more: ["a", "b"], deep: [{ c: ["d"] }] }],
  });
  expect(tree).toEqual({ watches: [{ args: "x", more: ["a", "b"], deep: { c: "d" } }] });
});

test("integers are Go's int in HCL and float64 in JSON", () => {
  const problems = (hcl: string): string => {
    try {
      testLoad("-config-file f.hcl", { "f.hcl": hcl });
      return "";
    } catch (error) {
      return error instanceof ConfigError ? error.message : String(error);
    }
  };
  expect(problems("node_name = -7")).toContain("got unconvertible type 'int', value: '-7'");
  expect(problems("node_name = 1099511627776")).toContain("value: '1099511627776'");
  expect(problems("node_name = 1.5")).toContain("got unconvertible type 'float64', value: '1.5'");
  expect(problems("retry_join = 7")).toContain("must be an array or slice, got int");
  expect(problems("service = 7")).toContain("'service' expected a map, got 'int'");
  expect(problems("autopilot { min_quorum = -1 }")).toContain("-1 overflows uint");
});

test("any file either loads or fails with a ConfigError", async () => {
  const keys = fc.constantFrom(
    "server",
    "ports",
    "http",
    "services",
    "check",
    "name",
    "x",
    "node_meta",
    "tls",
    "acl",
    "limits",
  );
  const { tree } = fc.letrec<{ tree: unknown }>((tie) => ({
    tree: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(null, true, 0, -1, 1e30, "", "x", "1s"),
      fc.array(tie("tree"), { maxLength: 3 }),
      fc.dictionary(keys, tie("tree"), { maxKeys: 5 }),
    ),
  }));
  await fc.assert(
    fc.property(tree, (file) => {
      try {
        testLoad("-config-file f.json", { "f.json": JSON.stringify(file) });
      } catch (error) {
        expect(error).toBeInstanceOf(ConfigError);
      }
    }),
    { numRuns: 125 },
  );
});

test("free-form values have the limits of the HTTP API", () => {
  const problems = (value: string): readonly string[] =>
    decodeSettings(fileSchema, JSON.parse(`{"service":{"proxy":{"config":{"v":${value}}}}}`) as SettingTree)
      .problems;
  const nested = (levels: number): string => "[".repeat(levels) + "]".repeat(levels);
  expect(problems(nested(128))).toEqual([]);
  for (const levels of [129, 50_000]) {
    expect(problems(nested(levels))).toEqual([
      "'service.proxy.config': a free-form value is nested more than 128 levels deep",
    ]);
  }
  expect(problems("1e999").join()).toContain("out of the range of float64");
});

test.each([
  '{"raft_trailing_logs":9007199254740993,"service":{"proxy":{"config":{"n":9007199254740993}}}}',
  "raft_trailing_logs = 9007199254740993, service { proxy { config { n = 9007199254740993 } } }",
])("free-form values keep 64 bits, and settings are doubles: %s", (text) => {
  const ignore = (): void => undefined;
  const file = parseSettingsText(text, { format: "hcl", warn: ignore, onOverride: ignore }) as SettingTree;
  expect(decodeSettings(fileSchema, file, "hcl").tree).toEqual({
    raft_trailing_logs: 2 ** 53,
    service: { proxy: { config: { n: 2n ** 53n + 1n } } },
  });
});
