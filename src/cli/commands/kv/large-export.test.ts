import { expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

function listing(count: number): string {
  return JSON.stringify(Array.from({ length: count }, (_, at) => ({ Key: `k${at}`, Value: "aGk=" })));
}

function exportOf(body: string): ReturnType<typeof runFake> {
  return runFake(["kv", "export"], { respond: () => ({ headers: { "x-consul-index": "1" }, body }) });
}

test.each([0, 999, 1_000, 1_001, 2_000])("an export of %d keys is one JSON list", async (count) => {
  const entries = Array.from({ length: count }, (_, at) => ({ key: `k${at}`, flags: 0, value: "aGk=" }));
  const stdout = `${JSON.stringify(entries, null, "\t")}\n`;
  expect(await exportOf(listing(count))).toMatchObject({ exit: 0, stdout });
});

test("an export writes nothing if the reply ends early", async () => {
  const outcome = await exportOf(listing(2_500).slice(0, -1));
  expect(outcome).toMatchObject({ exit: 1, stdout: "" });
  expect(outcome.stderr).toContain("the list is incomplete");
});
