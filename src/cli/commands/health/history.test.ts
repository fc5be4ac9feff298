import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

async function run(
  line: string,
  body: unknown,
): Promise<{ requests: string[]; lines: string[]; stderr: string }> {
  const requests: string[] = [];
  const headers = { "x-consul-index": "1", "x-proconsul-history": "on", "x-proconsul-total-count": "2" };
  const { stdout, stderr } = await runFake(["health", ...line.split(" ")], {
    respond: ({ method, target }) => {
      requests.push(`${method} ${target}`);
      return { headers, body: JSON.stringify(body) };
    },
  });
  return {
    requests,
    lines: stdout
      .trimEnd()
      .split("\n")
      .map((one) => one.replaceAll(/ +/gu, " ")),
    stderr,
  };
}

const change = {
  Node: "n",
  CheckID: "c",
  From: "passing",
  To: "critical",
  Time: "2026-01-02T03:04:05.6Z",
  Output: "one\u001b[2J\ntwo",
};

test("health history lists the changes without control characters, and says that there are more", async () => {
  const { requests, lines, stderr } = await run("history -service=web -limit=1", [change]);
  expect(requests[0]).toMatch(/^GET \/v1\/health\/history\?(?=.*service=web)(?=.*limit=1)/u);
  expect(lines[1]).toBe("2026-01-02T03:04:05Z n - c passing -> critical one [2J");
  expect(stderr).toContain("Showing 1 of 2");
  expect((await run("history -detailed", [change])).lines.slice(1)).toEqual([" one [2J", " two"]);
});

test("health min-healthy sets, removes and lists shares", async () => {
  expect((await run("min-healthy -percent=50 web", true)).requests).toEqual(["PUT /v1/health/floor/web"]);
  expect((await run("min-healthy -percent=0 web", true)).requests).toEqual(["DELETE /v1/health/floor/web"]);
  expect((await run("min-healthy -percent=5", true)).stderr).toContain("Missing SERVICE");
  const floor = {
    Service: "web",
    MinHealthyPercent: 50,
    Instances: 2,
    Kept: [{ Node: "n", ServiceID: "web-1" }],
  };
  expect((await run("min-healthy", [floor])).lines[1]).toBe("web 50% 0/2 n/web-1");
});

test("points to -service if a name is given as an argument", async () => {
  const { exit, stderr } = await runFake(["health", "history", "web"]);
  expect(exit).toBe(1);
  expect(stderr).toEndWith("Select a service with -service=NAME.\n");
});
