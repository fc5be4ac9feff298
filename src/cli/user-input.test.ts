/** Files and environment variables as people save and type them. */
import { describe, expect, test } from "bun:test";
import { runFake, type FakeWorld } from "./testing/fake-host.ts";

const response: FakeWorld["respond"] = () => ({ body: "true" });

describe("JSON files", () => {
  const commands = [
    ["config", "write", "a.json"],
    ["config", "delete", "-filename=a.json"],
    ["kv", "import", "@a.json"],
    ["connect", "ca", "set-config", "-config-file=a.json"],
    ["intention", "create", "-file", "a.json"],
    ["acl", "auth-method", "create", "-name=m", "-type=jwt", "-config=@a.json"],
  ];

  test.each(commands.map((argv) => ({ argv })))(
    "$argv reports file, position and cause",
    async ({ argv }) => {
      for (const [text, message] of [
        [
          '{\n "a": “b”}',
          "invalid character '“' (U+201C) looking for beginning of value at line 2, column 7",
        ],
        ["{}\n{}", "invalid character '{' after top-level value at line 2, column 1"],
        ['{"a":1,"a":2}', 'key "a" is given twice, at line 1, column 2 and at line 1, column 8'],
      ] as const) {
        const outcome = await runFake(argv, { respond: response, files: { "a.json": text } });
        expect(outcome).toMatchObject({ exit: 1, sent: [] });
        expect(outcome.stderr).toContain(`a.json: ${message}`);
      }
    },
  );

  test("config write accepts a trailing comma, with a warning for a .json file", async () => {
    const text = '{"Kind":"mesh",}';
    const world = { respond: response, files: { "a.hcl": text, "a.json": text } };
    expect(await runFake(["config", "write", "a.hcl"], world)).toMatchObject({ exit: 0, stderr: "" });
    const { exit, stderr } = await runFake(["config", "write", "a.json"], world);
    expect(exit).toBe(0);
    expect(stderr).toMatch(/^Warning: a\.json: trailing comma: .* at line 1, column 16\n$/u);
  });

  test.each(["register", "deregister"])("services %s fails for a file without services", async (verb) => {
    const files = { "empty.json": "", "none.json": '{ "services": [] }\n' };
    expect(await runFake(["services", verb, "none.json"], { files })).toMatchObject({ exit: 0, stderr: "" });
    const outcome = await runFake(["services", verb, "empty.json"], { files });
    expect(outcome).toMatchObject({ exit: 1, stderr: "Error: no service is defined in empty.json\n" });
  });
});

describe("kv import", () => {
  test.each(["a//b", "x/../y", "./a", "a/."])(
    "keeps the key %s, and sends it outside the path",
    async (key) => {
      const data = JSON.stringify([{ key, value: "" }]);
      const { sent } = await runFake(["kv", "import", "-prefix=p/", data], { respond: response });
      expect(sent.map(({ target }) => target)).toEqual(["/v1/txn"]);
      expect(JSON.parse(sent[0]?.body ?? "")).toMatchObject([{ KV: { Key: `p/${key}` } }]);
    },
  );

  test("names a key that the agent refuses for an unprintable character", async () => {
    const data = JSON.stringify([{ key: "a\nb", value: "" }]);
    const { stderr } = await runFake(["kv", "import", data], { respond: () => ({ status: 400 }) });
    expect(stderr).toContain(String.raw`for key a\nb: `);
    expect(stderr).toContain("400 (the path has the unprintable character U+000A)");
  });

  test("refuses an entry whose value is misspelled", async () => {
    const outcome = await runFake(["kv", "import", '[{"key":"a","val":"eA=="}]'], { respond: response });
    expect(outcome).toMatchObject({ exit: 1, sent: [] });
    expect(outcome.stderr).toContain('entry 1: no "value", but "val"');
  });
});

describe("address and token", () => {
  const put = ["kv", "put", "a", "b"];

  test("trims whitespace around environment variables", async () => {
    const env = { CONSUL_HTTP_ADDR: "h:1/\r", CONSUL_HTTP_TOKEN: "t \r", CONSUL_HTTP_SSL: "true\r" };
    const outcome = await runFake(put, { respond: response, env });
    expect(outcome).toMatchObject({ exit: 0, stderr: "", opened: ["https://h:1"] });
    expect(outcome.sent).toMatchObject([{ target: "/v1/kv/a", headers: { "X-Consul-Token": "t" } }]);
  });

  test.each([
    [[...put.slice(0, 2), "-token-file=f", "a", "b"]],
    [["acl", "bootstrap", "f"]],
    [["acl", "set-agent-token", "agent", "@f"]],
    [["login", "-method=m", "-bearer-token-file=f", "-token-sink-file=o"]],
  ])("%j reports extra content in a token file without leaking the token", async (argv) => {
    for (const [text, message] of [
      ["s3cret\r\n\r\nold: s3cret\r\n", "has a second line (line 3)"],
      ["s3cret\u200b\n", "has the invalid character U+200B at line 1, column 7"],
    ] as const) {
      const outcome = await runFake(argv, { respond: response, files: { f: text } });
      expect(outcome).toMatchObject({ exit: 1, sent: [] });
      expect(outcome.stderr).toContain(message);
      expect(outcome.stderr).toMatch(/\bf\b/u);
      expect(outcome.stderr).not.toContain("s3cret");
    }
  });

  test("an empty token file is named", async () => {
    const world = { respond: response, env: { CONSUL_HTTP_TOKEN_FILE: "f" }, files: { f: "\n" } };
    expect((await runFake(put, world)).stderr).toBe("Warning: the token file f is empty, and is ignored\n");
    const outcome = await runFake(["acl", "bootstrap", "f"], world);
    expect(outcome).toMatchObject({
      exit: 1,
      sent: [],
      stderr: "Error reading provided token: f is empty\n",
    });
  });

  test.each([
    ["http://h:1/consul/v1", "404 (the agent's address must not end with /v1)"],
    ["http://h:1/other", "404 (http://h:1/other is not the address of the API)"],
    ["user:pw@h:1", "must not contain credentials"],
    ["http://user:p#w@h:1", "must not contain credentials"],
    ["http://user:p/w@h:1", "must not contain credentials"],
    ["http://h:1/@team", "404 (http://h:1/@team is not the address of the API)"],
    ["h:85000", "Invalid port 85000"],
    ['"h:1"', `Invalid character '"'`],
  ])("kv export with the address %s writes no empty backup", async (address, message) => {
    const world = { respond: () => ({ status: 404 }), env: { CONSUL_HTTP_ADDR: address } };
    const outcome = await runFake(["kv", "export"], world);
    expect(outcome).toMatchObject({ exit: 1, stdout: "" });
    expect(outcome.stderr).toContain(message);
  });
});

describe("integers beyond 53 bits", () => {
  const config = '{"n":9007199254740993,"text":"#:1"}';
  const files = {
    "entry.hcl": 'Kind = "proxy-defaults"\nName = "global"\nConfig { n = 9007199254740993, text = "#:1" }',
    "config.json": `{"Config":${config}}`,
  };

  test.each(["config write entry.hcl", "connect ca set-config -config-file=config.json"])(
    "%s sends all digits",
    async (line) => {
      const { sent } = await runFake(line.split(" "), { respond: response, files });
      expect(sent.at(-1)?.body).toContain(config);
    },
  );

  test.each(["config read -kind=proxy-defaults -name=global", "connect ca get-config"])(
    "%s prints all digits",
    async (line) => {
      const { stdout } = await runFake(line.split(" "), { respond: () => ({ body: files["config.json"] }) });
      expect(stdout).toContain('"n": 9007199254740993,');
    },
  );
});
