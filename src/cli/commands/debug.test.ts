import { describe, expect, test } from "bun:test";
import { Readable } from "node:stream";
import { gunzipSync } from "node:zlib";
import type { Clock } from "../../lib/clock.ts";
import { monotonicMs, wallMs } from "../../lib/clock.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { readTar } from "../../wire/snapshot/read-tar.ts";
import { runFake, type FakeReply, type FakeWorld } from "../testing/fake-host.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

/** Clock that skips ahead to each timer, but only after pending responses. */
function eagerClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => monotonicMs(nowMs),
    wallMs: () => wallMs(1_700_000_000_000 + nowMs),
    slicer: untimedSlicer(),
    after: (delayMs, fn) => {
      const timer = setImmediate(() => {
        nowMs += delayMs;
        fn();
      });
      return { [Symbol.dispose]: () => clearImmediate(timer) };
    },
  };
}

function debugAgent(debugConfig: object, profiles: boolean): FakeWorld {
  return {
    clock: eagerClock(),
    respond: ({ target }): FakeReply => {
      const path = target.replace(/\?.*$/u, "");
      const table: Readonly<Record<string, string>> = {
        "/v1/agent/self": JSON.stringify({
          Config: { Version: "1.16.4", Datacenter: "dc1" },
          DebugConfig: debugConfig,
        }),
        "/v1/agent/host": `{"Memory":{"total":1}}`,
        "/v1/agent/members": `[{"Name":"n1","Tags":{"b":"1","a":"2"}}]`,
        "/v1/agent/monitor": "a line\nanother\n",
        "/v1/agent/metrics/stream": `{"Timestamp":"t"}\n`,
        ...(profiles
          ? {
              "/debug/pprof/cmdline": "c",
              "/debug/pprof/heap": "h",
              "/debug/pprof/goroutine": "g",
              "/debug/pprof/profile": "p",
              "/debug/pprof/trace": "t",
            }
          : {}),
      };
      return Object.hasOwn(table, path) ? { body: table[path] ?? "" } : { status: 404, body: "no" };
    },
  };
}

function text(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes);
}

describe("debug", () => {
  test.each([
    [["x"], "==> debug: Too many arguments provided, expected 0\n"],
    [["-duration=1s"], "==> Capture validation failed: duration must be longer than 10s\n"],
    [["-interval=1s"], "==> Capture validation failed: interval must be longer than 5s\n"],
    [
      ["-duration=20s", "-interval=30s"],
      "==> Capture validation failed: duration (20s) must be longer than interval (30s)\n",
    ],
    [["-capture=zz"], "==> Capture validation failed: target not found: zz\n"],
    [["-output=there"], "==> Capture validation failed: output directory already exists: there\n"],
    [["-since=1h"], "==> -since requires hcdiag, a HashiCorp tool that is not part of this program\n"],
  ])("%j fails", async (argv, stderr) => {
    const world = { ...debugAgent({ EnableDebug: true }, true), folders: ["there"] };
    expect(await runFake(["debug", ...argv], world)).toMatchObject({ exit: 1, stdout: "", stderr });
  });

  test.each(["found/", "found//", "found/./"])(
    "-output=%s puts the archive beside the directory",
    async (output) => {
      const argv = ["debug", `-output=${output}`, "-capture=agent"];
      const { stdout, files } = await runFake(argv, debugAgent({ EnableDebug: true }, false));
      expect(stdout).toEndWith("Saved debug archive: found.tar.gz\n");
      expect([...files.keys()]).toEqual(["found.tar.gz"]);
    },
  );

  test("archives the capture and explains missing profiles", async () => {
    const argv = ["debug", "-output=found", "-duration=20s", "-interval=10s"];
    const { exit, stdout, stderr, files } = await runFake(argv, debugAgent({ EnableDebug: true }, false));
    expect({ exit, stderr }).toEqual({
      exit: 0,
      stderr: "[WARN] Unable to capture pprof. The target agent has no such profiles.\n",
    });
    expect(stdout).toBe(`==> Starting debugger and capturing static information...
     Agent Version: '1.16.4'
          Interval: '10s'
          Duration: '20s'
            Output: 'found.tar.gz'
           Capture: 'metrics, logs, host, agent, members'
==> Beginning capture interval 2023-11-14 22:13:20.000 +0000 UTC (0)
==> Capture successful 2023-11-14 22:13:20.000 +0000 UTC (0)
==> Capture successful 2023-11-14 22:13:30.000 +0000 UTC (1)
==> Capture successful 2023-11-14 22:13:40.000 +0000 UTC (2)
    Saved debug archive: found.tar.gz
`);
    expect([...files.keys()]).toEqual(["found.tar.gz"]);
    const packed = new Map<string, string>();
    const plain = Readable.from([gunzipSync(files.get("found.tar.gz") ?? new Uint8Array())]);
    for await (const { name, bytes } of readTar(plain)) {
      packed.set(name, text(joinBytes(await Array.fromAsync(bytes))));
    }
    expect([...packed.keys()].toSorted()).toEqual(
      ["agent.json", "consul.log", "host.json", "index.json", "members.json", "metrics.json"].map(
        (name) => `found/${name}`,
      ),
    );
    expect(packed.get("found/members.json")).toBe(
      `[\n\t{\n\t\t"Name": "n1",\n\t\t"Tags": {\n\t\t\t"a": "2",\n\t\t\t"b": "1"\n\t\t}\n\t}\n]`,
    );
    expect(packed.get("found/consul.log")).toBe("a line\nanother\n");
    expect(packed.get("found/metrics.json")).toBe(`{"Timestamp":"t"}\n`);
    expect(packed.get("found/index.json")).toBe(`{
	"Version": 1,
	"AgentVersion": "1.16.4",
	"Interval": "10s",
	"Duration": "22s",
	"Targets": [
		"metrics",
		"logs",
		"host",
		"agent",
		"members"
	]
}`);
  });

  test("captures served profiles without enable_debug, and keeps the directory with -archive=false", async () => {
    const argv = [
      "debug",
      "-output=found",
      "-archive=false",
      "-capture=pprof",
      "-duration=10s",
      "-interval=10s",
    ];
    const { exit, files } = await runFake(argv, debugAgent({ EnableDebug: false }, true));
    expect(exit).toBe(0);
    const archived = [...files].map(([name, bytes]) =>
      name.endsWith(".json") ? name : `${name} ${text(bytes)}`,
    );
    expect(archived.toSorted()).toEqual([
      "found/2023-11-14T22-13-20Z/goroutine.prof g",
      "found/2023-11-14T22-13-20Z/heap.prof h",
      "found/2023-11-14T22-13-30Z/goroutine.prof g",
      "found/2023-11-14T22-13-30Z/heap.prof h",
      "found/index.json",
      "found/profile.prof p",
      "found/trace.out t",
    ]);
  });

  test("without a name the archive has the time in it, and profiles need enable_debug", async () => {
    const { files, stderr } = await runFake(
      ["debug", "-capture=agent", "-capture=pprof"],
      debugAgent({}, false),
    );
    expect([...files.keys()]).toEqual(["consul-debug-2023-11-14T22-13-20Z.tar.gz"]);
    expect(stderr).toBe(
      "[WARN] Unable to capture pprof. The agent serves profiles only with enable_debug.\n",
    );
  });

  test.each([
    [200, ["agent", "servers"], /^$/u],
    [403, ["agent"], /^\[WARN\] Unable to capture load-servers.json.*403.*\n$/u],
    [501, ["agent"], /^\[WARN\] Unable to capture load-servers.json. It requires.*\n$/u],
    [500, ["agent"], /^(?:.*during collection.*500.*\n){2}$/u],
  ])("captures the load at each interval if the servers answer %d", async (status, views, warning) => {
    const world = debugAgent({}, false);
    const argv = "debug -output=o -archive=false -capture=load -duration=10s -interval=10s".split(" ");
    const { exit, stderr, files } = await runFake(argv, {
      ...world,
      respond: (request) =>
        request.target.includes("/load")
          ? { status: request.target.includes("operator") ? status : 200, body: '{"Slow":[{"Key":"a/b"}]}' }
          : (world.respond?.(request) ?? {}),
    });
    expect(exit).toBe(0);
    expect(stderr).toMatch(warning);
    expect([...files.keys()].filter((name) => text(files.get(name)).includes("a/b")).toSorted()).toEqual(
      [20, 30].flatMap((second) => views.map((view) => `o/2023-11-14T22-13-${second}Z/load-${view}.json`)),
    );
  });

  test.each([
    [401, "Permission denied: profiles require a token with operator:read."],
    [403, "Permission denied: profiles require a token with operator:read."],
    [502, "Unexpected response code: 502 (no)"],
  ])("warns once and keeps the rest if profiles get status %d", async (status, reason) => {
    const world = debugAgent({}, true);
    const argv = "debug -output=o -archive=false -capture=pprof -capture=agent".split(" ");
    const { exit, stderr, files } = await runFake(argv, {
      ...world,
      respond: (request) =>
        request.target.includes("pprof") ? { status, body: "no" } : (world.respond?.(request) ?? {}),
    });
    expect({ exit, stderr, names: [...files.keys()] }).toEqual({
      exit: 0,
      stderr: `[WARN] Unable to capture pprof. ${reason}\n`,
      names: ["o/agent.json", "o/index.json"],
    });
  });

  test.each(["host", "pprof", "logs"])("fails if the only target %s fails", async (target) => {
    const world = debugAgent({}, false);
    const { exit, stderr } = await runFake(
      ["debug", `-capture=${target}`, "-duration=10s", "-interval=10s"],
      {
        ...world,
        respond: (request) =>
          request.target === "/v1/agent/self" ? (world.respond?.(request) ?? {}) : { status: 403 },
      },
    );
    expect([exit, stderr]).toEqual([1, expect.stringMatching(/Nothing was captured\n$/u)]);
  });

  test("reports a failed target and keeps the rest", async () => {
    const world = debugAgent({}, false);
    const { exit, stderr, files } = await runFake(
      ["debug", "-output=o", "-archive=false", "-capture=host", "-capture=agent"],
      {
        ...world,
        respond: (request) =>
          request.target === "/v1/agent/host"
            ? { status: 403, body: "Permission denied" }
            : (world.respond?.(request) ?? {}),
      },
    );
    expect({ exit, stderr, names: [...files.keys()] }).toEqual({
      exit: 0,
      stderr: "Static capture failed: Unexpected response code: 403 (Permission denied)\n",
      names: ["o/agent.json", "o/index.json"],
    });
  });
});
