import { describe, expect, test } from "bun:test";
import { testLoad } from "./testing/kit.ts";

const json = '{"service": {"name": "café", "port": 8080}}';
const hcl = 'service {\r\n  name = "café"\r\n  port = 8080\r\n}\r\n';

function utf16(text: string): Uint8Array {
  return Uint8Array.from(Buffer.from(`\ufeff${text}`, "utf16le"));
}

describe("file encodings", () => {
  test.each([
    { name: "a.json", how: "with a byte-order mark", bytes: Buffer.from(`\ufeff${json}`) },
    { name: "a.hcl", how: "with a byte-order mark", bytes: Buffer.from(`\ufeff${hcl}`) },
    { name: "a.json", how: "as UTF-16", bytes: utf16(json) },
    { name: "a.hcl", how: "as UTF-16", bytes: utf16(hcl) },
  ])("$name $how loads the same", ({ name, bytes }) => {
    const { config } = testLoad(`-config-file ${name}`, { [name]: bytes });
    expect(config.services).toMatchObject([{ Name: "café", Port: 8080 }]);
  });

  // The position and message match Consul.
  test.each(["a.hcl", "a.json"])("another encoding in %s is rejected with its position", (name) => {
    const bytes = Buffer.from('# c\n  {"name": "Andr\u00e9"}', "latin1");
    expect(() => testLoad(`-config-file ${name}`, { [name]: bytes })).toThrow(
      `failed to parse ${name}: At 2:17: illegal UTF-8 encoding`,
    );
  });
});

test("the agent's state files are skipped if the config directory is also the data directory", () => {
  const local = {
    "d/node-id": "x",
    "d/server_metadata.json": { last_seen_unix: 1 },
    "d/proconsul.lock": "1",
  };
  const files = { "d/agent.json": { node_name: "n" }, "d/serf/local.keyring": "[]" };
  for (const flags of ["-config-dir d", "-config-dir d -config-format json"]) {
    const { config, warnings } = testLoad(flags, { ...local, ...files });
    expect([config.nodeName, ...warnings]).toEqual(["n"]);
  }
  // In any other directory, a file with this name is ordinary configuration.
  expect(() => testLoad("-config-dir d", { "d/server_metadata.json": { last_seen_unix: 1 } })).toThrow(
    "invalid config key last_seen_unix",
  );
});

const load = (name: string, text: string): ReturnType<typeof testLoad> =>
  testLoad(`-config-file ${name}`, { [name]: text });

test.each([
  [
    "a.json",
    '{\n  "node_name": "a",\n}',
    "'}' looking for beginning of object key string at line 3, column 1",
  ],
  [
    "a.json",
    '{\r\n  "node_name": “a”\r\n}',
    "'“' (U+201C) looking for beginning of value at line 2, column 16",
  ],
  [
    "a.json",
    '{\n\u00a0"node_name": "a"}',
    "U+00A0 looking for beginning of object key string at line 2, column 1",
  ],
  ["a.hcl", '{"node_name": "a"}\n{}', "'{' after top-level value at line 2, column 1"],
  ["a.hcl", '{"node_name": "a" "server": true}', "after object key:value pair at line 1, column 19"],
  [
    "a.hcl",
    'service { name = "a" port = 80800 }',
    'service "a": Port must be between 0 and 65535, got 80800',
  ],
  ["a.hcl", "node_name = “a”", "At 1:13: illegal char '“' (U+201C)"],
  ["a.hcl", 'node_name\u200b = "a"', "At 1:10: illegal char U+200B"],
  ["a.json", '{"node_name\u200b": "a"}', String.raw`invalid config key node_name\u200b`],
  [
    "a.json",
    '{"check": {"name": "a"},\n "check": {"name": "b"}}',
    'failed to parse a.json: key "check" is given twice, at line 1, column 2 and at line 2, column 2',
  ],
  ["a.hcl", '{"service": {"tags": ["a"], "tags": []}}', 'key "tags" is given twice'],
  ["a.json", '{"check": {"name": "a"}, "Check": {}}', `'check' is given twice, as "check" and as "Check"`],
])("%s with %j is rejected with the position", (name, text, message) => {
  expect(() => load(name, text)).toThrow(message);
});

test("JSON in an HCL file may have trailing commas, and an object for a list of blocks", () => {
  const { config } = load("a.hcl", '{"services": {"name": "a,}", "tags": ["x",],},\n}');
  expect(config.services).toMatchObject([{ Name: "a,}", Tags: ["x"] }]);
});

test.each([
  ["a.json", '{"node_name": "a",\n"node_name": "b"}', "at line 1, column 2 and at line 2, column 1"],
  ["a.hcl", 'node_name = "a"\r\nnode_name = "b"', "at line 1, column 1 and at line 2, column 1"],
])("a value that %s overrides is reported", (name, text, locations) => {
  const { config, warnings } = load(name, text);
  expect(config.nodeName).toBe("b");
  expect(warnings).toEqual([`${name}: key "node_name" is given twice, ${locations}: the last value is used`]);
  expect(load(name, text.replace('"a"', '"b"')).warnings).toEqual([]);
});

test("an invisible character is reported in a string, but not in a comment", () => {
  const { warnings } = load("a.hcl", '# a\u00a0b\nnode_name = "web\u200b"');
  expect(warnings).toEqual([
    "a.hcl: invisible character U+200B in a string at line 2, column 17",
    expect.stringContaining(String.raw`Node name "web\u200b"`),
  ]);
});

test.each(["", " -config-format json"])(
  "editor backup and swap files in a directory are skipped%s",
  (format) => {
    const leftovers = ["._a.json", ".#a.json", "a.json~", "#a.json#", ".a.json.swp", ".DS_Store"];
    const files = Object.fromEntries(leftovers.map((name) => [`d/${name}`, "\u0005"]));
    const { config, warnings } = testLoad(`-config-dir d${format}`, {
      ...files,
      "d/.a.json": { node_name: "n" },
    });
    expect([config.nodeName, ...warnings]).toEqual(["n"]);
  },
);

test("an explicitly named file may have an uppercase extension", () => {
  expect(load("A.JSON", '{"node_name": "a"}').config.nodeName).toBe("a");
});
