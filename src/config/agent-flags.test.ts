import { describe, expect, test } from "bun:test";
import { FlagError } from "../lib/go/flags.ts";
import { agentFlags, agentHelp, parseAgentArgs } from "./agent-flags.ts";
import { ConfigError } from "./problems.ts";
import { consulSurface } from "../../tools/recordings.ts";

test("lists, values, files and fragments are kept apart", () => {
  const args = parseAgentArgs([
    "-config-file",
    "a.json",
    "-config-dir=d",
    "--config-file=b.json",
    "-retry-join",
    "x",
    "-join-wan",
    "y",
    "-dev",
    "-http-port",
    "9",
    "-node-meta",
    "a:b",
    "-allow-write-http-from=10.0.0.0/8",
    "-hcl",
    "{}",
    "-ui=false",
  ]);
  expect(args).toEqual({
    helpWanted: false,
    configPaths: ["a.json", "d", "b.json"],
    configFormat: undefined,
    devMode: true,
    devClusterServers: 0,
    fragments: ["{}"],
    lists: { retry_join: ["x"], retry_join_wan: ["y"] },
    values: {
      ports: { http: 9 },
      node_meta: { a: "b" },
      http_config: { allow_write_http_from: ["10.0.0.0/8"] },
      ui_config: { enabled: false },
    },
    warnings: ["The flag '-join-wan' is deprecated. Use the '-retry-join-wan' flag instead."],
  });
});

describe("invalid arguments", () => {
  test.each([
    [["-foo"], new FlagError("flag provided but not defined: -foo")],
    [["extra", "words"], new ConfigError("Unexpected extra arguments: [extra words]")],
    [
      ["-retry-join", "provider=os", "user_name=me", "password=pw"],
      new ConfigError("Unexpected extra arguments: [user_name=me password=hidden]"),
    ],
    [
      ["x", "-encrypt=key", "--encrypt", "key", '-hcl=encrypt = "key"'],
      new ConfigError(
        "Unexpected extra arguments: [x -encrypt=hidden --encrypt hidden -hcl=hidden]\nOptions must precede the arguments: move -encrypt before them.",
      ),
    ],
    [
      ["-server", "true"],
      new ConfigError(
        'Unexpected extra arguments: [true]\nA switch takes its value only with "=": write -server=true.',
      ),
    ],
    [["-config-format=yaml"], new ConfigError("config: -config-format must be either 'hcl' or 'json'")],
  ])("%j", (argv, error) => {
    expect(() => parseAgentArgs(argv)).toThrow(error);
  });
});

test("supports every Consul agent flag, plus our own", () => {
  const listed = consulSurface().agentFlags;
  expect(listed.length).toBeGreaterThan(60);
  expect([...listed, "dev-cluster", "consensus", "etcd-endpoint", "etcd-prefix"].toSorted()).toEqual(
    Object.keys(agentFlags).toSorted(),
  );
});

test("the help page names every flag and fits 80 columns", () => {
  expect(parseAgentArgs(["-h"]).helpWanted).toBe(true);
  const help = agentHelp();
  for (const name of Object.keys(agentFlags)) expect(help).toContain(`\n  -${name}`);
  for (const line of help.split("\n")) expect(line.length).toBeLessThanOrEqual(80);
  expect(help).toContain("  -node-meta=<key:value>\n");
});
