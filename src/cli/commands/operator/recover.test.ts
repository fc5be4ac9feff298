import { describe, expect, test } from "bun:test";
import type { DataReport } from "../../recovery/report.ts";
import { runFake, type FakeOutcome, type FakeWorld } from "../../testing/fake-host.ts";

const Configuration = ["a", "b", "c"].map((ID, at) => ({ ID, Address: `10.0.0.1:830${at}`, Voter: true }));
const report = (ID: string, rest: Partial<DataReport> = {}): DataReport => ({
  ID,
  Address: Configuration.find((one) => one.ID === ID)?.Address ?? "",
  Term: 5,
  LastTerm: 4,
  LastIndex: 90,
  SnapshotIndex: 0,
  Configuration,
  Pending: "",
  ...rest,
});
/** A deposed leader's log is longer, but older. */
const a = report("a", { LastTerm: 3, LastIndex: 120 });
const b = report("b");
const standby = { ID: "d", Address: "10.0.0.1:8309", Voter: false };

function plan(
  reports: readonly object[],
  flags: readonly string[],
  world: FakeWorld = {},
): Promise<FakeOutcome> {
  const files = Object.fromEntries(reports.map((one, at) => [`${at}.json`, JSON.stringify(one)]));
  return runFake(["operator", "recover", "plan", "-format=json", ...flags, ...Object.keys(files)], {
    files,
    ...world,
  });
}

describe("plan", () => {
  test("keeps the log with the latest term, whatever the order of the reports", async () => {
    const [first, second] = await Promise.all([
      plan([a, b], ["-lost=c"]),
      plan([b, a], ["-lost=10.0.0.1:8302"]),
    ]);
    expect(JSON.parse(first.stdout)).toMatchObject({
      Survivors: [b, a],
      Lost: [{ ID: "c" }],
      Index: 10_000_120,
      Term: 1_005,
    });
    expect(second.stdout).toBe(first.stdout);
    expect(first.stderr).toContain("No acknowledged write is lost");
  });

  test("takes node names, also of a server that autopilot has removed", async () => {
    const Servers = ["c", "x", "y"].map((ID) => ({ ID, Name: `node-${ID}`, Address: `${ID}.example:8300` }));
    const { stdout } = await plan([a, { ...b, Servers }], ["-lost=node-c", "-lost=node-x"]);
    expect(JSON.parse(stdout).Lost).toEqual([
      { ID: "c", Address: "10.0.0.1:8302" },
      { ID: "x", Address: "x.example:8300" },
    ]);
  });

  test("states what may be lost", async () => {
    expect((await plan([b], ["-lost=a", "-lost=c"])).stderr).toContain("Writes after index 90 may be lost");
  });

  test("promises nothing if half of the voters are lost: they can remove a survivor by themselves", async () => {
    const half = report("b", { Configuration: Configuration.slice(0, 2) });
    expect((await plan([half], ["-lost=a"])).stderr).toContain(
      "may be lost: the lost voters were half of all",
    );
  });

  test.each(["utf8", "utf16le"] as const)("reads a report in %s with a BOM and CRLF", async (encoding) => {
    const saved = `\ufeff${JSON.stringify(b, null, 2).replaceAll("\n", "\r\n")}`;
    const { stdout } = await plan([b], ["-lost=a", "-lost=c"], {
      files: { "0.json": Buffer.from(saved, encoding) },
    });
    expect(JSON.parse(stdout)).toMatchObject({ Survivors: [b] });
  });

  const outsider = report("x", {
    Address: "10.0.0.2:8300",
    Configuration: [{ ID: "x", Address: "", Voter: true }],
  });
  test.each<[string, object[], string[], FakeWorld?]>([
    ["confirm it with -lost=10.0.0.1:8302", [a, b], []],
    [
      "confirm it with -lost=10.0.0.1:8309",
      [{ ...b, Configuration: [...Configuration, standby] }, a],
      ["-lost=c"],
    ],
    ["-lost names b", [a, b], ["-lost=b", "-lost=c"]],
    ["still running at 10.0.0.1:8302", [a, b], ["-lost=c"], { openPorts: [8302] }],
    ["different clusters", [b, outsider], []],
    [
      "a has cluster ID x, last index",
      [
        { ...a, ClusterID: "x" },
        { ...b, ClusterID: "y" },
      ],
      ["-lost=c"],
    ],
    ["given twice", [b, b], []],
    ["has no Raft data", [b, report("c", { LastIndex: 0 })], []],
    ["Two survivors have the address", [a, b], ["-address=a=10.0.0.1:8301"]],
    ["needs a valid RPC address", [a, b], ["-address=a=nowhere"]],
    ["prepared for another recovery", [a, { ...b, Pending: "peers.json" }], ["-lost=c"]],
    ["it has no ID", [{}], []],
  ])("refuses: %s", async (text, reports, ...[flags, world = {}]) => {
    expect(await plan(reports, flags, world)).toMatchObject({
      exit: 1,
      stdout: "",
      stderr: expect.stringContaining(text),
    });
  });
});

describe("apply", () => {
  async function apply(
    local: DataReport,
    world: FakeWorld,
    edit = (text: string): string => text,
  ): Promise<FakeOutcome & { steps: string[] }> {
    const steps: string[] = [];
    const outcome = await runFake(["operator", "recover", "apply", "-plan=plan.json", "data"], {
      files: { "plan.json": edit((await plan([a, b], ["-lost=c"])).stdout) },
      stdin: "yes\n",
      openStoppedServer: async () => ({
        report: { ...local, ClusterID: "", Servers: [] },
        backUp: async () => String(steps.push("copy")),
        schedule: async ({ peers }) => void steps.push(peers),
        [Symbol.dispose]: () => undefined,
      }),
      ...world,
    });
    return { ...outcome, steps };
  }

  test("copies first, and makes the newest log the only voter", async () => {
    const { exit, steps } = await apply(a, {});
    expect([exit, steps[0]]).toEqual([0, "copy"]);
    expect(JSON.parse(steps[1] ?? "")).toEqual([
      { id: "b", address: "10.0.0.1:8301", non_voter: false },
      { id: "a", address: "10.0.0.1:8300", non_voter: true },
    ]);
  });

  test.each<[string, DataReport, FakeWorld, ((text: string) => string)?]>([
    ["Cancelled", a, { stdin: "" }],
    ["stale", { ...a, LastIndex: 121 }, {}],
    ["already been recovered", { ...a, LastIndex: 10_000_125 }, {}],
    ["whose log is newer", report("c", { LastIndex: 91 }), {}],
    ["prepared for another recovery", { ...a, Pending: "0123" }, {}],
    ["still running at 10.0.0.1:8302", a, { openPorts: [8302] }],
    ["still running at 10.0.0.1:8300", b, { openPorts: [8300] }],
    ["edited or damaged", a, {}, (text) => text.replace("1005", "6")],
  ])("changes nothing: %s", async (text, local, ...[world, edit]) => {
    expect(await apply(local, world, edit)).toMatchObject({
      exit: 1,
      steps: [],
      stderr: expect.stringContaining(text),
    });
  });
});

test("inspect prints the names of the servers, and the next step", async () => {
  const Servers = [{ ID: "b", Name: "server-2", Address: "10.0.0.1:8301" }];
  const { stdout } = await runFake(["operator", "recover", "inspect", "data"], {
    openStoppedServer: async () => ({
      report: { ...b, ClusterID: "", Servers },
      backUp: async () => "",
      schedule: async () => undefined,
      [Symbol.dispose]: () => undefined,
    }),
  });
  expect(stdout).toMatch(/^Node +server-2$/mu);
  expect(stdout).toMatch(/^b +10.0.0.1:8301 +true +server-2$/mu);
  expect(stdout).toContain('"operator recover plan"');
});
