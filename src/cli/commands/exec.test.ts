import { describe, expect, test } from "bun:test";
import { monotonicMs, wallMs } from "../../lib/clock.ts";
import { runFake, type FakeReply, type FakeWorld } from "../testing/fake-host.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

describe("exec", () => {
  test.each([
    [[], "Must specify a command to execute\n"],
    [["-shell=false", "-"], "Cannot configure -shell=false when reading from stdin\n"],
    [["-tag=a", "x"], "Cannot provide tag filter without service filter.\n"],
    [
      ["-node=[", "x"],
      "Failed to compile node filter regexp: error parsing regexp: missing closing ]: `[`\n",
    ],
    [
      ["-service=(", "x"],
      "Failed to compile service filter regexp: error parsing regexp: missing closing ): `(`\n",
    ],
  ])("%j fails", async (argv, stderr) => {
    const outcome = await runFake(["exec", ...argv]);
    expect(outcome.exit).toBe(1);
    expect(outcome.stderr).toStartWith(stderr);
  });

  /** Fake agent whose KV store holds two nodes' results once the event is fired. */
  function responding(responses: Readonly<Record<string, string>>): FakeWorld {
    let fired = false;
    let nowMs = 0;
    return {
      // Requests advance time, short timers fire immediately, and session renewal never fires.
      clock: {
        monotonicMs: () => monotonicMs(nowMs),
        wallMs: () => wallMs(nowMs),
        slicer: untimedSlicer(),
        after: (delayMs, fn) => {
          const timer = delayMs < 1_000 ? setImmediate(fn) : undefined;
          return { [Symbol.dispose]: () => clearImmediate(timer) };
        },
      },
      respond: ({ target }): FakeReply => {
        const path = target.replace(/\?.*/u, "");
        if (path === "/v1/agent/self") return { body: '{"Config":{"Datacenter":"dc1"}}' };
        if (path === "/v1/session/create") return { body: '{"ID":"s1"}' };
        if (path === "/v1/event/fire/_rexec") {
          fired = true;
          return { body: '{"ID":"e1"}' };
        }
        if (!path.startsWith("/v1/kv/_rexec/s1/")) return { body: "true" };
        const local = path.replace("/v1/kv/_rexec/s1/", "");
        if (local !== "" && local in responses) {
          return { body: JSON.stringify([{ Key: path, Value: btoa(responses[local] ?? ""), Flags: 0 }]) };
        }
        nowMs += 500;
        const keys = ["job", ...(fired ? Object.keys(responses) : [])].map((key) => `_rexec/s1/${key}`);
        return local === ""
          ? { body: JSON.stringify(keys), headers: { "x-consul-index": "7" } }
          : { body: "true" };
      },
    };
  }

  test("shows each node's output and exit code", async () => {
    const responses = { "a/ack": "", "a/out/0000a": "one\ntwo\n", "a/exit": "0", "b/ack": "", "b/exit": "3" };
    const { exit, stdout, sent } = await runFake(
      ["exec", "-node=a|b", "uptime", "-p"],
      responding(responses),
    );
    expect({ exit, stdout }).toEqual({
      exit: 2,
      stdout: `    a: one
    a: two
    a:
==> a: finished with exit code 0
==> b: finished with exit code 3
2 / 2 node(s) completed / acknowledged
`,
    });
    const bodies = sent.filter(({ body }) => body.startsWith("{")).map(({ target, body }) => [target, body]);
    expect(bodies).toEqual([
      ["/v1/session/create", '{"Name":"Remote Exec","TTL":"15s","Behavior":"delete"}\n'],
      ["/v1/kv/_rexec/s1/job?acquire=s1", '{"Command":"uptime -p","Wait":2000000000}'],
      ["/v1/event/fire/_rexec?node=a%7Cb", '{"Prefix":"_rexec","Session":"s1"}'],
    ]);
    expect(sent.slice(-2).map(({ method, target }) => `${method} ${target}`)).toEqual([
      "PUT /v1/session/destroy/s1",
      "DELETE /v1/kv/_rexec/s1/?recurse=",
    ]);
  });

  test("fails when no node runs the command", async () => {
    expect(await runFake(["exec", "uptime"], responding({}))).toMatchObject({
      exit: 2,
      stdout: "0 / 0 node(s) completed / acknowledged\n",
    });
  });
});
