import { describe, expect, test } from "bun:test";
import type { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { DataComparison } from "../../wire/checksums/structs.ts";
import { highestCommitIndex } from "./cluster-facts.ts";
import { diagnose, leaderlessCause } from "./diagnosis.ts";
import { judgeStop } from "./stop-rules.ts";
import { addressOf, down, fresh, idle, up, voters } from "./testing/surveyed.ts";

const findingsOf = (servers: readonly SurveyedServer[]) => diagnose(servers).Findings ?? [];
const diverged = (id: string, report: Partial<ServerReport> = {}): SurveyedServer =>
  idle(id, { Diverged: true, LastIndex: 100_000_094, ...report });
const two = { Configuration: voters("ab") };
const five = { Configuration: voters("abcde"), Alive: Array.from("abcde") };

describe("a leader that its followers contradict", () => {
  const leader = (report: Partial<ServerReport> = {}) =>
    up("a", { Term: 7, LastTerm: 7, LastIndex: 47, CommitIndex: 0, ...report });
  const follower = (id: string, report: Partial<ServerReport> = {}) =>
    up(id, { Term: 7, LastTerm: 3, LastIndex: 90, CommitIndex: 90, ...report });
  const reported = { Mismatches: [DataComparison.make({ ID: "a", Name: "a", LogDiffersFrom: 90 })] };
  const kindsOf = (servers: readonly SurveyedServer[]) => findingsOf(servers).map(({ Kind }) => Kind);

  test.each([
    ["have committed more than it has", [leader(), follower("b"), follower("c")]],
    ["report it", [leader({ LastIndex: 500 }), follower("b", reported), follower("c", reported)]],
    ["include a diverged one", [leader(), follower("b"), diverged("c")]],
  ])("is the only finding if they %s, and only it may stop", (_, servers) => {
    const Remedy = expect.stringMatching(/^Stop a, and keep .* Never wipe b, c\. They then elect/u);
    expect(diagnose(servers)).toMatchObject({
      Status: "critical",
      Findings: [{ Kind: "leader-contradicted", Severity: "critical", Remedy }],
    });

    const mayStop = (ownId: string) =>
      judgeStop(servers, { ownId, leaves: false, shutsDown: true, committedIndex: 90 }).MayStop;
    expect(["a", "b"].map(mayStop)).toEqual([true, false]);
  });

  test("must stop together with the servers that store its entries", () => {
    const holder = follower("b", { ...five, LastTerm: 7, LastIndex: 47, CommitIndex: 0 });
    const servers = [leader(five), holder, ...Array.from("cde", (id) => follower(id, five))];
    expect(findingsOf(servers)[0]?.Remedy).toMatch(/^Stop a, b, and keep .* Never wipe c, d, e\./u);
  });

  test("needs a recovery if they are too few for a quorum", () => {
    expect(findingsOf([leader(two), follower("b", two)])[0]?.Remedy).toContain(
      "recover from that with only b",
    );
  });

  test.each([
    ["only lag", [leader({ LastIndex: 90 }), follower("b"), follower("c")]],
    ["are a minority", [leader(), follower("b", reported), down("c")]],
    ["have a later leader", [leader({ Term: 2, LastTerm: 2 }), follower("b"), follower("c")]],
    ["store its entries", [up("a"), up("b", reported), up("c", reported)]],
    ["are all diverged", [leader(), diverged("b"), diverged("c")]],
  ])("is not named if they %s", (_, servers) => {
    expect(kindsOf(servers)).not.toContain("leader-contradicted");
  });
});

describe("a diverged server", () => {
  const move = "raft directory aside";

  test.each([5, 900, 100_000_094])("at index %d is named, and is no healthy voter", (LastIndex) => {
    const servers = [
      up("a"),
      up("b"),
      up("c", { Diverged: true, LastIndex, CommitIndex: LastIndex, ...two }),
    ];
    const stop = (ownId: string) =>
      judgeStop(servers, {
        ownId,
        leaves: false,
        shutsDown: true,
        committedIndex: highestCommitIndex(servers),
      });

    expect(diagnose(servers)).toMatchObject({
      Status: "critical",
      FailureTolerance: 0,
      Findings: [{ Kind: "diverged", Remedy: expect.stringContaining(`Stop c, move its ${move}`) }],
    });
    expect(leaderlessCause(servers)).toStartWith("c rejects");
    expect(stop("b")).toEqual({ MayStop: false, Reason: expect.stringContaining("c has a snapshot") });
    expect(stop("c").MayStop).toBe(true);
  });

  test.each([
    { LastTerm: 1, LastIndex: 5_000, Partial: false, expected: true },
    { LastTerm: 1, LastIndex: 50, Partial: true, expected: true },
    { LastTerm: 1, LastIndex: 50, Partial: false, expected: false },
    { LastTerm: 2, LastIndex: 50, Partial: true, expected: false },
  ])("that cannot report it is suspected: %o", ({ Partial, expected, ...report }) => {
    const found = findingsOf([up("a"), up("b"), up("c", report, { Partial })]);
    const remedy = found.find(({ Kind }) => Kind === "unhealthy-voter")?.Remedy;
    expect(remedy?.includes("A restore that fails")).toBe(expected);
  });

  const differsFrom = (...ids: string[]) => ({
    Mismatches: ids.map((ID) => DataComparison.make({ ID, Name: ID, LogDiffersFrom: 25 })),
  });

  test("gets one remedy, although its log differs and it has no vote", () => {
    const Configuration = [...(voters("ab") ?? []), { ID: "c", Address: addressOf("c"), Voter: false }];
    const report = { Configuration, ...differsFrom("c") };
    const findings = findingsOf([up("a", report), up("b", report), diverged("c", differsFrom("a", "b"))]);

    expect(findings.map(({ Remedy }) => Remedy).filter(Boolean)).toEqual([
      expect.stringMatching(/snapshot save -stale.*Stop c, move/u),
    ]);
  });

  test("keeps its data while the others differ from each other", () => {
    const findings = findingsOf([up("a", differsFrom("b", "c")), up("b"), diverged("c")]);

    expect(findings.map(({ Kind }) => Kind)).toEqual(["diverged", "data-mismatch"]);
    expect(JSON.stringify(findings)).not.toContain(move);
  });

  test("may be replaced beside a second one, if three of five commit", () => {
    const servers = [up("a", five), up("b", five), up("c", five), diverged("d", five), diverged("e", five)];
    expect(findingsOf(servers).map(({ Remedy }) => Remedy.includes(move))).toEqual([true, true]);
  });

  test.each<[string, SurveyedServer[]]>([
    ["reconnect b first", [up("a"), down("b"), diverged("c")]],
    ["newest log is on a. Leave c out of the plan, with -lost=c.", [idle("a"), down("b"), diverged("c")]],
    ["Leave c out of that file", [idle("a", {}, { Partial: true }), down("b"), diverged("c")]],
    ["Only the data of c is left", [down("a"), idle("b", { LastIndex: 0 }), diverged("c")]],
    ["Resolve the other", [idle("a"), idle("b"), diverged("c")]],
    ["Resolve the other", [up("a"), up("b", { LastTerm: 1 }), diverged("c")]],
    ["Resolve the other", [up("a"), up("b", { Disk: "full" }), diverged("c")]],
    ["Resolve the other", [up("a"), up("b", { Stop: "granted" }), diverged("c")]],
    ["too few for a quorum", [up("a", two), diverged("b", two)]],
    ["-lost=b -lost=c", [idle("a"), diverged("b"), diverged("c")]],
    [
      "reconnect c first",
      [up("a", five), up("b", five), down("c"), diverged("d", five), diverged("e", five)],
    ],
  ])("keeps its data while the others do not commit: %s", (remedy, servers) => {
    const findings = findingsOf(servers);

    expect(findings[0]?.Remedy).toContain(remedy);
    expect(JSON.stringify(findings)).not.toContain(move);
  });

  test("does not count among the voters that a quorum still needs", () => {
    const servers = [idle("a", five), diverged("b", five), down("c"), down("d"), down("e")];
    expect(findingsOf(servers)[1]?.Remedy).toMatch(/^Start 2 of them.*newest log is on a/u);
  });
});

describe("empty servers beside one with a configuration", () => {
  const bootstrapped = (report: Partial<ServerReport> = {}) =>
    idle("a", { LastIndex: 1, LastTerm: 1, ...report });
  const empty = (id: string, report: Partial<ServerReport> = {}) =>
    idle(id, { Configuration: [], LastIndex: 0, LastTerm: 0, Repairing: true, ...report });

  test.each<[string, string, SurveyedServer[]]>([
    ["a new cluster", "election", [bootstrapped(), empty("b"), empty("c")]],
    ["a silent server", "servers-unreachable", [bootstrapped(), empty("b"), down("c")]],
    ["a leader's entry", "logs-lost", [bootstrapped({ LastIndex: 2 }), empty("b"), empty("c")]],
    ["a cluster ID", "logs-lost", [bootstrapped({ ClusterID: "5d0c" }), empty("b"), empty("c")]],
    ["damage", "logs-lost", [bootstrapped(), empty("b", { Damage: "a bad checksum" }), empty("c")]],
  ])("%s gives the finding %s", (_, kind, servers) => {
    expect(findingsOf(servers)[0]?.Kind).toBe(kind);
  });
});

test.each([
  [true, "so fencing tokens keep rising", "snapshot diff"],
  [false, "fencing tokens may repeat", "-raise-index"],
])("a loss is reported whether or not the index is raised: %p", (HasRaisedIndex, fact, remedy) => {
  const [found] = findingsOf([up("a", { MayLackWrites: true, HasRaisedIndex }), up("b"), up("c")]);
  expect(found).toMatchObject({
    Fact: expect.stringContaining(fact),
    Remedy: expect.stringContaining(remedy),
  });
});

test.each([
  [100_000_094, "-raise-index-by=110000000."],
  [3, "how to restore keys."],
])("the remedy for a diverged server at index %d ends with %s", (LastIndex, end) => {
  const servers = [up("a", { LastIndex: 200 }), up("b", { LastIndex: 200 }), diverged("c", { LastIndex })];
  expect(findingsOf(servers).find(({ Kind }) => Kind === "diverged")?.Remedy).toEndWith(end);
});

test("a possible loss of writes precedes the other warnings", () => {
  const findings = findingsOf([up("a", { MayLackWrites: true }), up("b"), down("c")]);
  expect(findings.map(({ Kind }) => Kind)).toEqual(["writes-may-be-missing", "down"]);
});

test.each<[boolean, SurveyedServer[]]>([
  [true, [down("a"), idle("b", two)]],
  [false, [down("a", { Gossip: "alive" }), idle("b", two)]],
  [false, [down("a"), idle("b", two, { Partial: true })]],
  [false, [down("a"), diverged("b", two)]],
  [false, [down("a"), idle("b", two), down("c")]],
])("a whole plan is advised only for the intact survivor of two servers: %p", (isAdvised, servers) => {
  expect(JSON.stringify(findingsOf(servers)).includes("plan -format=json -lost=a")).toBe(isAdvised);
});

test("two empty servers beside a silent one advise its start before a rebuild", () => {
  const [first] = findingsOf([fresh("a", 3), fresh("b", 3), down("c")]);
  expect(first?.Remedy).toMatch(/^Start c,.*Do not bootstrap.*All servers are lost/u);
});

test("no log is called the newest if all are empty", () => {
  const [first] = findingsOf([idle("a", { LastIndex: 0 }), down("b"), down("c")]);
  expect(first?.Remedy).toEndWith("on each that has a log.");
});
