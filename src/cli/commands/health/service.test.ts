import { expect, test } from "bun:test";
import { runFake, type FakeOutcome } from "../../testing/fake-host.ts";

const Node = { Node: "n1", Address: "10.0.0.1" };
const serf = { CheckID: "serfHealth", Status: "passing", Output: "alive" };
const pages = [
  [{ Node, Service: { ID: "web-1", Port: 80 }, Checks: [serf] }],
  [
    {
      Node,
      Service: { ID: "web-2", Address: "10.0.0.2", Port: 81 },
      Checks: [
        serf,
        { CheckID: "disk", Status: "warning", Output: "91%\u001B[2J full\nsecond line" },
        { CheckID: "_service_maintenance:web-2", Status: "critical", Notes: "upgrade" },
      ],
    },
  ],
];

function run(line: string): Promise<FakeOutcome> {
  return runFake(["health", "service", ...line.split(" ")], {
    respond: ({ target }) =>
      target.includes("after=")
        ? { body: JSON.stringify(pages[1]) }
        : { body: JSON.stringify(pages[0]), headers: { "x-proconsul-next": "n1%2Fweb-1" } },
  });
}

test("lists the instances of all pages with their failing checks", async () => {
  const { stdout, sent } = await run("-passing -tag=a -tag=b -filter=x web");
  expect(stdout).toBe(`Node  ID     Address   Port  Status    Failing Checks
n1    web-1  10.0.0.1  80    passing   -
n1    web-2  10.0.0.2  81    critical  disk: 91% [2J full; _service_maintenance:web-2: upgrade
`);
  const queries = sent.map(({ target }) => new URL(target, "http://agent").searchParams);
  expect(queries.map((query) => query.get("after"))).toEqual([null, "n1/web-1"]);
  for (const query of queries) {
    expect([query.has("passing"), query.getAll("tag"), query.get("filter")]).toEqual([true, ["a", "b"], "x"]);
  }
});

test("-detailed shows every check with its whole output", async () => {
  expect((await run("-detailed web")).stdout).toContain(`n1  web-2  10.0.0.2  81  critical
    serfHealth: passing
        alive
    disk: warning
        91% [2J full
        second line
`);
});

test("says on stderr that nothing matches", async () => {
  const outcome = await runFake(["health", "service", "web"], { respond: () => ({ body: "[]" }) });
  expect(outcome).toMatchObject({ exit: 0, stdout: "", stderr: 'No instances of "web" match.\n' });
});
