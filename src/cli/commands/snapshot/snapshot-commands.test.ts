import { describe, expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";
import { renderByteSize } from "../../output/byte-size.ts";

function tarFile(name: string, text: string): string {
  const field = (value: string, length: number): string => value.padEnd(length, "\0");
  const size = text.length.toString(8).padStart(11, "0");
  const build = (sum: string): string =>
    field(name, 100) + field("", 24) + field(size, 12) + field("", 12) + sum + field("0", 356);
  const total = [...build(" ".repeat(8))].reduce((sum, char) => sum + char.charCodeAt(0), 0);
  const header = build(`${total.toString(8).padStart(6, "0")}\0 `);
  return header + text.padEnd(Math.ceil(text.length / 512) * 512, "\0");
}

const hex = (text: string): string => createHash("sha256").update(text, "latin1").digest("hex");

function snapshot(state: string): Uint8Array {
  const meta = `{"Version":1,"ID":"2-13-9","Index":13,"Term":2,"Size":${state.length}}\n`;
  const sums = `${hex(meta)}  meta.json\n${hex(state)}  state.bin\n`;
  const tar = tarFile("meta.json", meta) + tarFile("state.bin", state) + tarFile("SHA256SUMS", sums);
  return gzipSync(Buffer.from(tar, "latin1"));
}

// 21 bytes: a header, two keys and a node. Each record is a type byte and a MessagePack fixmap.
const state = "\u0080" + "\u0002\u0081\u00a3Key\u00a3a/b" + "\u0002\u0081\u00a3Key\u00a1c" + "\u0000\u0080";
const archive = snapshot(state);

describe("snapshot save", () => {
  const serving: FakeWorld = {
    respond: ({ target }) => {
      if (target.startsWith("/v1/agent/self")) return { body: '{"Config":{"Datacenter":"dc1"}}' };
      if (target.startsWith("/v1/operator/autopilot/health")) {
        return { status: 429, body: '{"Servers":[{"Leader":true,"Version":"1.16.4"}]}' };
      }
      return { headers: { "x-consul-index": "42" }, body: archive };
    },
  };

  test("renames the archive after verifying it", async () => {
    const outcome = await runFake(["snapshot", "save", "-stale", "a.snap"], serving);
    expect(outcome).toMatchObject({
      exit: 0,
      stdout: "Saved and verified snapshot to index 42\n",
      stderr: "",
    });
    expect(outcome.sent).toMatchObject([{ method: "GET", target: "/v1/snapshot?stale=" }]);
    expect([...outcome.files.keys()]).toEqual(["a.snap"]);
    expect(outcome.files.get("a.snap")).toEqual(Uint8Array.from(archive));
  });

  test.each([
    { flag: "version", file: "dir.x/a.snap", name: "dir.x/a-1.16.4.snap" },
    { flag: "dc,version", file: "a", name: "a-1.16.4-dc1" },
  ])("appends $flag to $file", async ({ flag, file, name }) => {
    const outcome = await runFake(["snapshot", "save", `-append-filename=${flag}`, file], serving);
    expect([...outcome.files.keys()]).toEqual([name]);
  });

  test("removes the file of a killed save", async () => {
    // The tag is the CRC-32 of "host".
    const files = { "b/old.snap.cf2713fd-7-0123abcd.unverified": "", "b/notes.unverified": "" };
    const outcome = await runFake(["snapshot", "save", "b/a.snap"], { ...serving, files });
    expect([...outcome.files.keys()]).toEqual(["b/notes.unverified", "b/a.snap"]);
  });

  test("reports a failed write, and not the failed cleanup after it", async () => {
    expect(await runFake(["snapshot", "save", "a.snap"], { ...serving, isReadOnly: true })).toMatchObject({
      exit: 1,
      stderr: "Error writing unverified snapshot file: open: read-only file system\n",
    });
  });

  test("leaves nothing behind if the archive is broken", async () => {
    const world: FakeWorld = { respond: () => ({ body: archive.subarray(0, 100) }) };
    const outcome = await runFake(["snapshot", "save", "a.snap"], world);
    expect(outcome).toMatchObject({
      exit: 1,
      stdout: "",
      stderr:
        "Error verifying snapshot file: failed to read snapshot file: failed to read snapshot metadata: unexpected EOF\n",
    });
    expect(outcome.files.size).toBe(0);
  });

  test.each([
    { argv: [], stderr: "Missing FILE argument\n" },
    { argv: ["a", "b"], stderr: "Too many arguments (expected 1, got 2)\n" },
  ])("$argv is refused", async ({ argv, stderr }) => {
    expect(await runFake(["snapshot", "save", ...argv], serving)).toMatchObject({
      exit: 1,
      stderr,
      sent: [],
    });
  });
});

describe("snapshot restore", () => {
  test("sends the file", async () => {
    const outcome = await runFake(["snapshot", "restore", "f"], {
      respond: () => ({}),
      files: { f: "bytes" },
    });
    expect(outcome).toMatchObject({ exit: 0, stdout: "Restored snapshot\n" });
    expect(outcome.sent).toMatchObject([{ method: "PUT", target: "/v1/snapshot", body: "bytes" }]);
  });

  test.each([
    [
      "ACL system must be bootstrapped before making any requests that require authorization: ACL not found",
      true,
    ],
    ["ACL not found", false],
  ])("if an older server then responds with %p, warns of an open bootstrap: %p", async (body, warns) => {
    const { exit, stderr } = await runFake(["snapshot", "restore", "-token=t", "f"], {
      respond: ({ method }) => (method === "PUT" ? {} : { status: 403, body }),
      files: { f: "bytes" },
    });
    expect([exit, stderr.includes("bootstrap is open")]).toEqual([0, warns]);
  });

  test.each([
    [500, "leadership lost while committing log", true],
    [500, "rpc error making call: EOF", true],
    [502, "Bad Gateway", true],
    [500, "No cluster leader", false],
    [500, "failed to read snapshot file: failed reading snapshot: unexpected EOF", false],
    [500, "failed to decompress snapshot: EOF", false],
    [500, "10.0.0.2:8300 has a log. Nothing was restored. An invitation needs a leader.", false],
    [429, "too many connections", false],
  ])("after %d (%s), says that the restore may take effect: %p", async (status, body, isUnknown) => {
    const { exit, stderr } = await runFake(["snapshot", "restore", "f"], {
      respond: () => ({ status, body }),
      files: { f: "bytes" },
    });
    expect([exit, stderr.includes("may still take effect")]).toEqual([1, isUnknown]);
  });

  test("sends the amount, prints the raise, warns beyond 31 bits, and fails if it was ignored", async () => {
    const run = (headers: Record<string, string>): ReturnType<typeof runFake> =>
      runFake(["snapshot", "restore", "-raise-index-by=3000000000", "f"], {
        respond: () => ({ headers }),
        files: { f: "bytes" },
      });
    const raised = await run({ "x-proconsul-raised-from": "7", "x-proconsul-raised-to": "3000000007" });
    expect(raised.sent.at(-1)).toMatchObject({ target: "/v1/snapshot?raise-index-by=3000000000" });
    const atConsul = await runFake(["snapshot", "restore", "-raise-index", "f"], {
      respond: () => ({ status: 404, body: "" }),
    });
    expect(atConsul.stderr).toStartWith("Nothing was restored: a Consul agent would ignore -raise-index");
    expect(raised.stdout).toContain("Raised the index by 3000000000, from 7 to 3000000007");
    expect(raised.stderr).toContain("Warning: indexes now exceed 2^31");
    expect(await run({})).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("ignores -raise-index-by"),
    });
  });

  test("reports errors", async () => {
    const missing = await runFake(["snapshot", "restore", "f"], { respond: () => ({}) });
    expect(missing.stderr).toBe("Error opening snapshot file: open f: no such file or directory\n");
    const refused = await runFake(["snapshot", "restore", "f"], {
      respond: () => ({ status: 500, body: "failed to decompress" }),
      files: { f: "bytes" },
    });
    expect(refused.stderr).toBe(
      "Error restoring snapshot: Unexpected response code: 500 (failed to decompress)\n",
    );
  });
});

describe("snapshot inspect", () => {
  const head = ` ID           2-13-9
 Size         21
 Index        13
 Term         2
 Version      1

 Type          Count      Size
 ----          ----       ----
 KVS           2          19B
 Register      1          2B
 ----          ----       ----
 Total                    21B
`;

  test("shows count and size per type", async () => {
    const outcome = await runFake(["snapshot", "inspect", "f"], { files: { f: archive } });
    expect(outcome.stderr).toBe("");
    expect(outcome.stdout).toBe(head);
  });

  test("shows count and size per key prefix", async () => {
    const outcome = await runFake(["snapshot", "inspect", "-kvdetails", "-kvdepth=1", "f"], {
      files: { f: archive },
    });
    expect(outcome.stdout).toBe(`${head}
 Key Name      Count      Size
 ----          ----       ----
 a             1          11B
 c             1          8B
 ----          ----       ----
 Total                    19B
`);
  });

  test("reads a raw Raft snapshot", async () => {
    const files = {
      "raft/state.bin": Uint8Array.from(Buffer.from(state, "latin1")),
      "raft/meta.json": '{"ID":"2-13-9","Size":21,"Index":13,"Term":2,"Version":1}',
    };
    expect((await runFake(["snapshot", "inspect", "raft/state.bin"], { files })).stdout).toBe(head);
    const { "raft/state.bin": only } = files;
    expect(
      (await runFake(["snapshot", "inspect", "raft/state.bin"], { files: { "raft/state.bin": only } }))
        .stderr,
    ).toBe(
      "Error reading meta.json from internal snapshot dir: open raft/meta.json: no such file or directory\n",
    );
  });

  test("as JSON", async () => {
    const { stdout } = await runFake(["snapshot", "inspect", "-format=json", "f"], { files: { f: archive } });
    expect(JSON.parse(stdout)).toEqual({
      Meta: { ID: "2-13-9", Size: 21, Index: 13, Term: 2, Version: 1 },
      Stats: [
        { Name: "KVS", Sum: 19, Count: 2 },
        { Name: "Register", Sum: 2, Count: 1 },
      ],
      StatsKV: null,
      TotalSize: 21,
      TotalSizeKV: 0,
    });
  });

  test.each([
    {
      name: "a missing file",
      files: {},
      stderr: "Error opening snapshot file: open f: no such file or directory\n",
    },
    {
      name: "garbage",
      files: { f: "garbage" },
      stderr: "Error reading snapshot: failed to decompress snapshot: unexpected EOF\n",
    },
    {
      name: "a state that is cut off",
      files: { f: snapshot(state.slice(0, -3)) },
      stderr: "Error extracting snapshot data: ",
    },
  ])("reports $name", async ({ files, stderr }) => {
    const outcome = await runFake(["snapshot", "inspect", "f"], {
      files: files as Record<string, string | Uint8Array>,
    });
    expect(outcome.exit).toBe(1);
    expect(outcome.stderr).toStartWith(stderr);
  });

  test.each([
    [0, "0"],
    [1, "1B"],
    [1023, "1023B"],
    [1024, "1KB"],
    [1740, "1.7KB"],
    [5 * 1024 ** 3, "5GB"],
    [2 ** 50, "1024TB"],
  ])("%d bytes are %s", (bytes, text) => expect(renderByteSize(bytes)).toBe(text));
});
