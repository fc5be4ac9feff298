import { expect, test } from "bun:test";
import { runFake } from "../testing/fake-host.ts";

const failingWith = (body: string) => ({ respond: () => ({ status: 500, body }) });

test.each(["kv get a", "kv put a 1", "catalog services", "acl token list", "operator raft list-peers"])(
  "without a leader, %s keeps its error and exit code, and then names the diagnosis",
  async (line) => {
    const other = await runFake(line.split(" "), failingWith("disk full"));
    const { exit, stderr } = await runFake(line.split(" "), failingWith("No cluster leader"));

    const [error, hint] = stderr.split(/(?=The agent reaches no leader)/u);
    expect([exit, error]).toEqual([other.exit, other.stderr.replace("disk full", "No cluster leader")]);
    expect(hint).toMatch(/Run "\w+ operator diagnose" for the cause and the remedy\.\n$/u);
  },
);

test("the diagnosis does not name itself", async () => {
  const { stderr } = await runFake(["operator", "diagnose"], failingWith("No cluster leader"));
  expect(stderr).toContain("No cluster leader");
  expect(stderr).not.toContain("reaches no leader");
});
