import { describe, expect, test } from "bun:test";
import { systemClock } from "../../../runtime/clock.ts";
import { runFake, type FakeReply, type FakeWorld, type SentRequest } from "../../testing/fake-host.ts";

const pair = (key: string, value: string, more: object = {}): object => ({
  LockIndex: 0,
  Key: key,
  Flags: 0,
  Value: value === "" ? null : btoa(value),
  CreateIndex: 10,
  ModifyIndex: 12,
  ...more,
});

function replying(body: unknown, status = 200): FakeWorld {
  return {
    respond: (): FakeReply => ({
      status,
      headers: { "x-consul-index": "1" },
      body: typeof body === "string" ? body : JSON.stringify(body),
    }),
  };
}

async function run(
  argv: readonly string[],
  world: FakeWorld,
): Promise<{ exit: number; stdout: string; stderr: string }> {
  const { exit, stdout, stderr } = await runFake(argv, world);
  return { exit, stdout, stderr };
}

async function sent(argv: readonly string[], world: FakeWorld): Promise<readonly SentRequest[]> {
  return (await runFake(argv, world)).sent;
}

describe("kv get", () => {
  test("prints the value and a newline", async () => {
    expect(await run(["kv", "get", "a"], replying([pair("a", "hello")]))).toEqual({
      exit: 0,
      stdout: "hello\n",
      stderr: "",
    });
  });

  test("a key that is not there is an error", async () => {
    expect(await run(["kv", "get", "/a"], replying("", 404))).toEqual({
      exit: 1,
      stdout: "",
      stderr: "Error! No key exists at: a\n",
    });
  });

  test("detailed shows every field, flags exact to 64 bits", async () => {
    const body =
      '[{"LockIndex":1,"Key":"a","Flags":18446744073709551615,"Value":"aGk=","Session":"s","CreateIndex":10,"ModifyIndex":12}]';
    expect((await run(["kv", "get", "-detailed", "a"], replying(body))).stdout).toBe(
      `CreateIndex      10
Flags            18446744073709551615
Key              a
LockIndex        1
ModifyIndex      12
Session          s
Value            hi
`,
    );
  });

  test("-recurse prints one line per key, or separated blocks with -detailed", async () => {
    const tree = replying([pair("a", "1"), pair("b", "")]);
    expect((await run(["kv", "get", "-recurse", ""], tree)).stdout).toBe("a:1\nb:\n");
    expect((await run(["kv", "get", "-recurse", "-base64"], tree)).stdout).toBe("a:MQ==\nb:\n");
    expect((await run(["kv", "get", "-recurse", "-keys"], tree)).stdout).toBe("a\nb\n");
    const { stdout } = await run(["kv", "get", "-recurse", "-detailed"], tree);
    expect(stdout).toContain("Value            1\n\nCreateIndex      10\n");
    expect(stdout).toEndWith("Value\n");
  });

  test("passes -separator and -stale", async () => {
    const [first] = await sent(
      ["kv", "get", "-keys", "-separator=:", "-stale", "a b?"],
      replying(["a b?c:"]),
    );
    expect(first?.target).toBe("/v1/kv/a%20b%3F?keys=&separator=%3A&stale=");
  });

  test.each([
    [["kv", "get"], "Error! Missing KEY argument\n"],
    [["kv", "get", "a", "b"], "Too many arguments (expected 1, got 2)\n"],
  ])("%p is refused", async (argv, stderr) => {
    expect(await run(argv, {})).toEqual({ exit: 1, stdout: "", stderr });
  });

  test("errors use the Go client's wording", async () => {
    expect((await run(["kv", "get", "a"], replying("rpc error: Permission denied\n", 403))).stderr).toBe(
      "Error querying Consul agent: Unexpected response code: 403 (rpc error: Permission denied)\n",
    );
    expect((await run(["kv", "get", "a"], {})).stderr).toStartWith(
      'Error querying Consul agent: Get "http://127.0.0.1:8500/v1/kv/a": dial tcp 127.0.0.1:8500: connect: connection refused\n',
    );
  });
});

describe("kv put", () => {
  const accepted = replying(true);
  const refused = replying(false);

  test.each([
    { argv: ["a", "v"], target: "/v1/kv/a", body: "v" },
    { argv: ["a"], target: "/v1/kv/a", body: "" },
    { argv: ["-flags=42", "a", "v"], target: "/v1/kv/a?flags=42", body: "v" },
    { argv: ["-base64", "a", "aGk="], target: "/v1/kv/a", body: "hi" },
    { argv: ["a", "-"], target: "/v1/kv/a", body: "from stdin" },
    { argv: ["a", "@f"], target: "/v1/kv/a", body: "from file" },
    { argv: ["--", "a", "-x"], target: "/v1/kv/a", body: "-x" },
    { argv: ["-cas", "-modify-index=9", "a", "v"], target: "/v1/kv/a?cas=9", body: "v" },
    { argv: ["-modify-index=9", "a", "v"], target: "/v1/kv/a?cas=9", body: "v" },
    { argv: ["-modify-index=0", "a", "v"], target: "/v1/kv/a?cas=0", body: "v" },
    { argv: ["-cas=false", "-modify-index=9", "a", "v"], target: "/v1/kv/a", body: "v" },
    { argv: ["a", "--", "-token=x"], target: "/v1/kv/a", body: "-token=x" },
    { argv: ["a", "--"], target: "/v1/kv/a", body: "--" },
  ])("$argv", async ({ argv, target, body }) => {
    const world = { ...accepted, stdin: "from stdin", files: { f: "from file" } };
    const outcome = await runFake(["kv", "put", ...argv], world);
    expect(outcome.sent).toMatchObject([{ method: "PUT", target, body }]);
    expect(outcome.stdout).toBe("Success! Data written to: a\n");
  });

  test.each([
    {
      argv: ["-cas", "a", "v"],
      stderr: "Error! Did not write to a: CAS performed with index=0 and key already exists.\n",
    },
    { argv: ["-cas", "-modify-index=1", "a", "v"], stderr: "Error! Did not write to a: CAS failed\n" },
    { argv: ["-acquire", "-session=s", "a", "v"], stderr: "Error! Did not acquire lock\n" },
    { argv: ["-release", "-session=s", "a", "v"], stderr: "Error! Did not release lock\n" },
    {
      argv: ["-acquire", "a", "v"],
      stderr: "Error! Missing -session (required with -acquire and -release)\n",
    },
    {
      argv: ["-acquire", "-session=s", "-modify-index=1", "a", "v"],
      stderr: "Error! Cannot combine -cas or -modify-index with -acquire or -release\n",
    },
    {
      argv: ["-release", "-session=s", "-cas", "a", "v"],
      stderr: "Error! Cannot combine -cas or -modify-index with -acquire or -release\n",
    },
    { argv: [], stderr: "Error! Missing KEY argument\n" },
    { argv: ["a", "b", "c"], stderr: "Error! Too many arguments (expected 1 or 2, got 3)\n" },
    { argv: ["a", "@none"], stderr: "Error! Failed to read file: open none: no such file or directory\n" },
    {
      argv: ["-base64", "a", "***"],
      stderr: "Error! Cannot base 64 decode data: illegal base64 data at input byte 0\n",
    },
    {
      argv: ["/a", "v"],
      stderr: "Error! Failed writing data: Invalid key. Key must not begin with a '/': /a\n",
    },
  ])("$argv fails", async ({ argv, stderr }) => {
    expect(await run(["kv", "put", ...argv], refused)).toEqual({ exit: 1, stdout: "", stderr });
  });

  test("acquire and release print distinct messages", async () => {
    expect((await run(["kv", "put", "-acquire", "-session=s", "a"], accepted)).stdout).toBe(
      "Success! Lock acquired on: a\n",
    );
    expect((await run(["kv", "put", "-release", "-session=s", "a"], accepted)).stdout).toBe(
      "Success! Lock released on: a\n",
    );
  });
});

describe("kv delete", () => {
  test.each([
    { argv: ["a"], target: "/v1/kv/a", stdout: "Success! Deleted key: a\n" },
    {
      argv: ["-recurse", "/a/"],
      target: "/v1/kv/a/?recurse=",
      stdout: "Success! Deleted keys with prefix: a/\n",
    },
    { argv: ["-recurse"], target: "/v1/kv/?recurse=", stdout: "Success! Deleted keys with prefix: \n" },
    { argv: ["-cas", "-modify-index=3", "a"], target: "/v1/kv/a?cas=3", stdout: "Success! Deleted key: a\n" },
  ])("$argv", async ({ argv, target, stdout }) => {
    const outcome = await runFake(["kv", "delete", ...argv], replying(true));
    expect(outcome.sent).toMatchObject([{ method: "DELETE", target }]);
    expect(outcome.stdout).toBe(stdout);
  });

  test.each([
    { argv: [], stderr: "Error! Missing KEY argument\n" },
    {
      argv: ["-cas", "a"],
      stderr:
        "Cannot delete a key that does not exist. With -cas, pass the key's ModifyIndex as -modify-index.\n",
    },
    { argv: ["-modify-index=5", "a"], stderr: "Cannot specify -modify-index without -cas!\n" },
    {
      argv: ["-cas", "-recurse", "-modify-index=1", "a"],
      stderr: "Cannot specify both -cas and -recurse!\n",
    },
    { argv: ["-cas", "-modify-index=1", "a"], stderr: "Error! Did not delete key a: CAS failed\n" },
  ])("$argv fails", async ({ argv, stderr }) => {
    expect(await run(["kv", "delete", ...argv], replying(false))).toEqual({ exit: 1, stdout: "", stderr });
  });
});

describe("kv export and import", () => {
  test("export writes JSON with tabs, an empty list for nothing", async () => {
    expect((await run(["kv", "export", "a"], replying([pair("a", "hi", { Flags: 3 })]))).stdout).toBe(
      '[\n\t{\n\t\t"key": "a",\n\t\t"flags": 3,\n\t\t"value": "aGk="\n\t}\n]\n',
    );
    expect((await run(["kv", "export"], replying("", 404))).stdout).toBe("[]\n");
  });

  test("import writes each entry, with a prefix joined as a path and flags exact", async () => {
    const data =
      '[{"key":"b","flags":18446744073709551615,"value":"aGk="},{"key":"c/","flags":0,"value":""}]';
    const outcome = await runFake(["kv", "import", "-prefix=a//", "-"], { ...replying(true), stdin: data });
    expect(outcome.sent.map(({ target, body }) => [target, body])).toEqual([
      ["/v1/kv/a/b?flags=18446744073709551615", "hi"],
      ["/v1/kv/a/c/", ""],
    ]);
    expect(outcome.stdout).toBe("Imported: a/b\nImported: a/c/\n");
  });

  test("import accepts API responses and UTF-16", async () => {
    const data = '[{"LockIndex":0,"Key":"shop/colour","Flags":0,"Value":"cmVk","CreateIndex":12}]\r\n';
    const utf16 = Uint8Array.from(Buffer.from(`\ufeff${data}`, "utf16le"));
    for (const content of [data, utf16]) {
      const outcome = await runFake(["kv", "import", "@a.json"], {
        ...replying(true),
        files: { "a.json": content },
      });
      expect(outcome).toMatchObject({ exit: 0, stdout: "Imported: shop/colour\n" });
      expect(outcome.sent).toMatchObject([{ target: "/v1/kv/shop/colour", body: "red" }]);
    }
  });

  test("rejects invalid encoding with its position", async () => {
    const outcome = await runFake(["kv", "import", "@a.json"], {
      ...replying(true),
      files: { "a.json": Uint8Array.of(0x5b, 0x0a, 0x22, 0xe9, 0x22, 0x5d) },
    });
    expect(outcome).toMatchObject({ exit: 1, sent: [] });
    expect(outcome.stderr).toContain("a.json: At 2:2: illegal UTF-8 encoding");
  });

  describe("of many keys", () => {
    const entries = (count: number): string =>
      JSON.stringify(Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: "eA==", flags: at })));
    /** Fake agent that rejects one key. */
    function refusing(bad: string): FakeWorld & { readonly kept: string[] } {
      const stored: string[] = [];
      const respond = ({ target, body }: SentRequest): FakeReply => {
        const keys = target.startsWith("/v1/txn")
          ? (JSON.parse(body) as { KV: { Key: string } }[]).map(({ KV }) => KV.Key)
          : [target.replace(/^\/v1\/kv\/|\?.*$/gu, "")];
        if (keys.includes(bad)) return { status: target.startsWith("/v1/txn") ? 409 : 403, body: "no" };
        stored.push(...keys);
        return { body: "true" };
      };
      return { kept: stored, respond };
    }

    test("writes in order, in batches of up to 128", async () => {
      const world = refusing("");
      const outcome = await runFake(["kv", "import", "-"], { ...world, stdin: entries(300) });
      expect(outcome.sent).toHaveLength(3);
      expect(world.kept).toEqual(Array.from({ length: 300 }, (_, at) => `k${at}`));
      expect(outcome.stdout.split("\n")).toHaveLength(301);
    });

    test("stops at a rejected key and names it; earlier keys are written", async () => {
      const world = refusing("k200");
      const outcome = await runFake(["kv", "import", "-"], { ...world, stdin: entries(300) });
      expect(world.kept).toEqual(Array.from({ length: 200 }, (_, at) => `k${at}`));
      expect(outcome.exit).toBe(1);
      expect(outcome.stderr).toBe(
        "Error! Failed writing data for key k200: Unexpected response code: 403 (no)\n" +
          "200 of 300 keys were written before it\n",
      );
    });

    test("reports the uncertain range when there is no response", async () => {
      const { stderr } = await runFake(["kv", "import", "-"], { stdin: entries(300) });
      expect(stderr).toContain(
        "\n0 of 300 keys were written before it; those up to k127, sent with it, may be written or not\n",
      );
    });
  });

  test.each([
    { argv: [], stderr: "Error! Missing DATA argument\n" },
    { argv: [""], stderr: "Error! Empty DATA argument\n" },
    { argv: ["a", "b"], stderr: "Error! Too many arguments (expected 1, got 2)\n" },
    { argv: ["@none"], stderr: "Error! Failed to read file: open none: no such file or directory\n" },
    {
      argv: ["{}"],
      stderr: "Cannot unmarshal data: expected a list of entries, as kv export writes it\n",
    },
    {
      argv: ['[{"key":"a","value":"*"}]'],
      stderr: "Error base 64 decoding value for key a: illegal base64 data at input byte 0\n",
    },
  ])("import of $argv fails", async ({ argv, stderr }) => {
    expect(await run(["kv", "import", ...argv], replying(true))).toEqual({ exit: 1, stdout: "", stderr });
  });
});

describe("keys with a TTL", () => {
  const ExpiresAt = "2999-01-01T00:00:00Z";

  test("keep their expiry time through export and import, unless it has passed", async () => {
    const pairs = [pair("a", "1", { ExpiresAt }), pair("b", "2", { ExpiresAt: "1969-01-01T00:00:00Z" })];
    const exported = await run(["kv", "export"], replying(pairs));
    for (const text of [exported.stdout, JSON.stringify(pairs)]) {
      const { stderr, sent } = await runFake(["kv", "import", text], replying(pairs));
      expect(stderr).toBe("Skipped b: its TTL has passed\n");
      expect(sent.filter(({ method }) => method === "PUT").map(({ target }) => target)).toEqual([
        expect.stringMatching(/^\/v1\/kv\/a\?ttl=\d{14}ms$/u),
      ]);
    }
  });

  const writes = [
    ["kv", "put", "-ttl=30s", "a", "1"],
    ["kv", "import", JSON.stringify([pair("a", "1"), pair("b", "1", { ExpiresAt })])],
  ];
  const agent = (status: number): Parameters<typeof runFake>[1] => ({
    respond: ({ target }) => (target === "/v1/status/coordination" ? { status, body: "" } : { body: "true" }),
  });

  test.each(writes)("stop %s %s at a Consul agent, before any write", async (...argv) => {
    const { exit, stderr, sent } = await runFake(argv, agent(404));
    expect([exit, sent.filter(({ method }) => method === "PUT")]).toEqual([1, []]);
    expect(stderr).toContain("a Consul agent would ignore");
    expect(stderr).toContain("A proxy in front of it must pass GET /v1/status/coordination");
  });

  test.each(writes)("pass with %s %s where the probe is blocked", async (...argv) => {
    expect(await runFake(argv, agent(403))).toMatchObject({ exit: 0, stderr: "" });
  });
});

test("kv put -ttl asks only the agent before it writes, and rejects a TTL below 1ms", async () => {
  const respond = () => ({ body: "true", headers: { "x-proconsul-version": "1.0.0" } });
  const { sent } = await runFake(["kv", "put", "-ttl=30s", "a", "1"], { respond });
  expect(sent.map(({ target }) => target)).toEqual(["/v1/agent/version", "/v1/kv/a?ttl=30000ms"]);
  expect(await runFake(["kv", "put", "-ttl=0", "a", "1"], { respond })).toMatchObject({
    exit: 1,
    sent: [],
  });
});

test.each(["-5", "-Xmx=1g", "ttl=30s", "text=“a", "-Dtext=“a"])("kv put stores %s", async (value) => {
  const outcome = await runFake(["kv", "put", "a", value], replying("true"));
  expect(outcome).toMatchObject({ exit: 0, stderr: "", sent: [{ target: "/v1/kv/a", body: value }] });
});

test("kv get -detailed shows the expiry time of a key with a TTL", async () => {
  const world = replying([pair("a", "1", { ExpiresAt: "2999-01-01T00:00:00Z" })]);
  const { stdout } = await run(["kv", "get", "-detailed", "a"], world);
  expect(stdout).toContain("\nExpiresAt        2999-01-01T00:00:00.000Z\n");
});

test.each([
  [
    422,
    "The idempotency key was already used: the transaction was applied at index 7",
    "The write was applied,",
  ],
  [500, "The write may have been applied: the servers", "Check the data before you repeat"],
])("kv add repeats with its age, and offers no key after status %d", async (status, body, text) => {
  const replies = [
    { status: 502, body: "" },
    { status, body },
  ];
  const probe = { body: "true", headers: { "x-proconsul-receipts": "all" } };
  const { exit, stderr, sent } = await runFake(["kv", "add", "n"], {
    clock: systemClock,
    respond: ({ method }) => (method === "PUT" ? replies.shift() : undefined) ?? probe,
  });

  const writes = sent.filter(({ method }) => method === "PUT");
  expect(writes.map(({ target }) => target.includes("idempotency-age="))).toEqual([false, true]);
  expect([exit, stderr.includes(text), stderr.includes("-idempotency-key")]).toEqual([1, true, false]);
});
