import { describe, expect, test } from "bun:test";
import { DataComparison } from "../../wire/checksums/structs.ts";
import { silentLog } from "../../lib/log.ts";
import type { Member } from "../../ports/members.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { RecoveryMarker, ServerReport, type SurveyedServer } from "../../wire/structs/quorum.ts";
import { highestCommitIndex } from "./cluster-facts.ts";
import { diagnose } from "./diagnosis.ts";
import { Interlock, type StopRequest } from "./interlock.ts";
import { judgeStop, type StopQuery } from "./stop-rules.ts";
import { survey, type CallOneServer } from "./survey.ts";
import { addressOf, down, fresh, idle, up, voters } from "./testing/surveyed.ts";

const cannotReach = (ids: string, error = "i/o timeout"): Partial<ServerReport> => ({
  Unreachable: Array.from(ids, (ID) => ({ ID, Error: error })),
});
const silent = { Gossip: "alive", Error: "no response within 4s" };
const inEtcd = { ExternalLog: "etcd" };
const withoutEtcd = { ...inEtcd, ExternalLogError: "timeout" };
const ahead = { ...withoutEtcd, ExternalLogLostEntries: true };
const otherLog = {
  LastTerm: 1,
  LastIndex: 950,
  Mismatches: [DataComparison.make({ ID: "a", Name: "a", LogDiffersFrom: 27, LogDiffersThrough: 27 })],
};
const differsFrom = (ids: string): Partial<ServerReport> => ({
  Mismatches: Array.from(ids, (ID) => DataComparison.make({ ID, Name: ID, LogDiffersFrom: 27 })),
});
const pair = { Configuration: voters("ab") };
const withNonVoter = (ids: string, ID: string): Partial<ServerReport> => ({
  Configuration: [...(voters(ids) ?? []), { ID, Address: addressOf(ID), Voter: false }],
});

describe("diagnose", () => {
  test("a lost quorum advises a join before a recovery", () => {
    const { Findings } = diagnose([idle("a"), down("b"), down("c")]);
    expect(Findings?.[0]?.Remedy).toMatch(/new addresses.*proconsul join ADDRESS.*recover inspect/u);
  });

  test("a peer with another cluster ID is the only finding, and no healthy voter", () => {
    const ours = { ClusterID: "x" };
    const found = diagnose([up("a", ours), up("b", ours), up("c", { ClusterID: "y", LastIndex: 950 })]);
    expect(found).toMatchObject({ Status: "critical", Leader: "a", FailureTolerance: 0 });
    expect(found.Findings).toMatchObject([
      {
        Kind: "two-clusters",
        Fact: expect.stringContaining(
          "b has cluster ID x, last index 900; c has cluster ID y, last index 950.",
        ),
        Remedy: expect.stringContaining("move their raft directories aside"),
      },
    ]);
    expect(diagnose([up("a", ours), up("b", ours), up("c")]).Status).toBe("passing");
  });

  test("a current voter with other data leaves no failure tolerance, also among five", () => {
    const ids = "abcde";
    const five = { Configuration: voters(ids), Alive: Array.from(ids) };
    const diagnoseFive = (report: Partial<ServerReport>) =>
      diagnose(Array.from(ids, (id) => up(id, { ...five, ...(id === "e" && report) })));

    expect(diagnoseFive(differsFrom("a"))).toMatchObject({ FailureTolerance: 0, Critical: [] });
    expect(diagnoseFive(otherLog).FailureTolerance).toBe(1);
    expect(diagnose([up("a", differsFrom("c")), up("b"), up("c")]).Critical).toEqual(["a", "b"]);
  });

  test.each<[string, SurveyedServer[]]>([
    ["that of c, so stop c once the files are saved. Then", [up("a", differsFrom("c")), up("b"), up("c")]],
    ["that of b, c, so do not restart the leader. Then", [up("a", differsFrom("bc")), up("b"), up("c")]],
    ["that of c, so do not restart the leader. Then", [up("a", differsFrom("c")), down("b"), up("c")]],
    ["is its backup. Then", [up("a"), up("b"), up("c", otherLog)]],
    ["is its backup. Then", [idle("a", differsFrom("c")), idle("b"), idle("c")]],
  ])("the remedy of a mismatch says %s", (text, servers) => {
    const found = diagnose(servers).Findings?.find(({ Kind }) => Kind === "data-mismatch");
    expect(found?.Remedy).toContain(text);
  });

  test("a server with other data gets no advice that assumes the leader's, and its index is no target", () => {
    const servers = [
      up("a", { ...differsFrom("c"), ...withNonVoter("ab", "c") }),
      up("b", withNonVoter("ab", "c")),
      up("c", { CommitIndex: 9_000, LastIndex: 9_000 }),
    ];

    const findings = diagnose(servers).Findings?.map(({ Severity, Kind }) => `${Severity} ${Kind}`);
    expect(findings).toEqual(["critical data-mismatch", "info non-voter"]);
    expect(highestCommitIndex(servers)).toBe(900);
  });

  const Recovery = RecoveryMarker.make({ Source: "a", Index: 800, Lost: ["c"] });
  test.each<[string, string, SurveyedServer[]]>([
    ["passing", "", [up("a"), up("b"), up("c")]],
    ["warning", "lost recovered", [up("a", { ...pair, Recovery }), up("b", pair), down("c")]],
    ["warning", "down recovered", [up("a", { Recovery }), up("b"), down("c")]],
    ["critical", "no-servers", []],
    ["critical", "no-response down", [down("a")]],
    ["critical", "bootstrap-expect-not-reached", [fresh("a", 3), fresh("b", 3)]],
    ["critical", "bootstrap-expect-differs", [fresh("a", 3), fresh("b", 5), fresh("c", 3)]],
    ["critical", "not-bootstrapped", [fresh("a", 0)]],
    ["critical", "bootstrap-skipped", [fresh("a", 1)]],
    ["critical", "servers-unreachable rpc", [down("a", silent), fresh("b", 3)]],
    ["critical", "servers-unreachable down", [down("a", { BootstrapExpect: 1 }), fresh("b", 0)]],
    ["critical", "bootstrap-pending", [fresh("a", 2), fresh("b", 2)]],
    ["critical", "quorum-lost down down", [idle("a"), down("b"), down("c")]],
    ["critical", "leader-unreachable rpc", [down("a", silent), up("b"), up("c")]],
    [
      "critical",
      "quorum-lost replaced down not-a-member",
      [idle("a"), down("b"), down("c"), { ...fresh("d", 3), Address: addressOf("b") }],
    ],
    [
      "warning",
      "snapshot-size",
      [up("a"), up("b", { SnapshotBytes: 3.5e9 }), up("c", { SnapshotBytes: 3.4e9 })],
    ],
    [
      "warning",
      "restore-memory",
      [
        up("a", { SnapshotBytes: 1, MemoryBytes: 80, MemoryLimitBytes: 100 }),
        up("b", { SnapshotBytes: 8, NewLogBytes: 8, MemoryBytes: 46, MemoryLimitBytes: 100 }),
        up("c", { SnapshotBytes: 30, MemoryBytes: 45, MemoryLimitBytes: 100 }),
      ],
    ],
    ["critical", "skipped-commands", [up("a"), up("b", { SkippedCommands: [99] }), up("c")]],
    ["warning", "disk-short", [up("a"), up("b", { DiskShort: true }), up("c")]],
    ["critical", "new-data-refused disk-short", [up("a", { DiskShort: true }), up("b"), up("c")]],
    [
      "critical",
      "new-data-refused disk-short disk-short",
      [up("a"), up("b", { DiskShort: true }), up("c", { DiskShort: true })],
    ],
    ["critical", "new-data-refused down disk-short", [up("a"), up("b", { DiskShort: true }), down("c")]],
    [
      "critical",
      "new-data-refused disk-short disk-full",
      [up("a"), up("b", { DiskShort: true }), up("c", { Disk: "full" })],
    ],
    ["critical", "disks down disk-full", [idle("a"), idle("b", { Disk: "full" }), down("c")]],
    [
      "critical",
      "partitioned down unreachable unreachable",
      [idle("a", cannotReach("b")), idle("b", cannotReach("a")), down("c")],
    ],
    ["critical", "election configurations-differ", [idle("a"), idle("b", pair), idle("c")]],
    [
      "critical",
      "two-clusters not-a-member",
      [up("a", pair), up("b", pair), up("c", { Role: "leader", Configuration: voters("c") })],
    ],
    ["warning", "one-way", [up("a"), up("b", cannotReach("c")), up("c")]],
    [
      "warning",
      "tls",
      [up("a"), up("b"), down("c", { Gossip: "alive", Error: "x509: certificate has expired" })],
    ],
    ["warning", "rpc", [up("a"), up("b"), down("c", { Gossip: "alive", Error: "tls: handshake timed out" })]],
    ["warning", "disk-stalled", [up("a"), up("b"), up("c", { Disk: "stalled" })]],
    ["warning", "unhealthy-voter", [up("a"), up("b"), up("c", { LastIndex: 5 })]],
    ["critical", "data-mismatch", [up("a"), up("b"), up("c", otherLog)]],
    ["warning", "address-changed", [up("a"), up("b"), up("c", {}, { Address: "10.0.0.9:8300" })]],
    [
      "warning",
      "not-a-member lost-server-returned recovered",
      [up("a", { ...pair, Recovery }), up("b", pair), idle("c", { LastIndex: 7 })],
    ],
    [
      "warning",
      "older-server-refused",
      [
        up("a", { ...pair, Refused: [{ ID: idle("c").ID, Kinds: ["namespaces"], Remedies: [] }] }),
        up("b", pair),
        idle("c"),
      ],
    ],
    ["warning", "not-a-member", [up("a", pair), up("b", pair), idle("c")]],
    ["warning", "non-voter", ["a", "b", "c"].map((id) => up(id, withNonVoter("ab", "c")))],
    ["warning", "configurations-differ", [up("a"), up("b", pair), up("c")]],
    ["warning", "configurations-differ partial", [up("a"), up("b", pair, { Partial: true }), up("c")]],
    ["passing", "replaced", [up("a"), up("b"), up("c"), down("d", { Address: addressOf("c") })]],
    ["passing", "non-voter", [up("a", withNonVoter("abc", "d")), up("b"), up("c"), up("d")]],
    [
      "critical",
      "data-mismatch",
      [
        up("a", {
          Mismatches: [DataComparison.make({ Name: "c", LogDiffersFrom: 3, LogDiffersThrough: 4 })],
        }),
        up("b"),
        up("c"),
      ],
    ],
    ["passing", "partial", [up("a"), up("b"), up("c", {}, { Partial: true })]],
    ["critical", "election", [idle("a", { ExternalLog: "etcd" })]],
    ["critical", "external-log", [idle("a", { ExternalLog: "etcd", ExternalLogError: "timeout" })]],
    ["critical", "external-log", [up("a", withoutEtcd), up("b", inEtcd), up("c", inEtcd)]],
    [
      "critical",
      "external-log-lost-entries external-log unhealthy-voter",
      [up("a", inEtcd), up("b", inEtcd), idle("c", ahead)],
    ],
  ])("%s: %s", (status, kinds, servers) => {
    const { Status, Findings } = diagnose(servers);
    expect([Status, Findings?.map(({ Kind }) => Kind).join(" ")]).toEqual([status, kinds]);
  });

  test("names the missing servers, and those whose loss stops the cluster", () => {
    expect(diagnose([up("a"), up("b"), down("c")])).toMatchObject({
      Missing: ["c"],
      Critical: ["a", "b"],
      FailureTolerance: 0,
    });
    expect(diagnose([up("a"), up("b"), up("c")])).toMatchObject({ Critical: [], FailureTolerance: 1 });
  });

  test("names the server with the newest of the entries that etcd has lost", () => {
    const servers = [idle("a", ahead), idle("b", { ...ahead, LastIndex: 901 }), idle("c", { LastTerm: 3 })];
    expect(diagnose(servers).Findings?.[0]?.Remedy).toContain('save -stale FILE" on b, restart b, a,');
  });

  test("advises a recovery only if gossip has lost the servers too", () => {
    const remedy = (c: SurveyedServer): string | undefined =>
      diagnose([idle("a"), down("b"), c]).Findings?.[0]?.Remedy;
    expect(remedy(down("c"))).toContain("operator recover inspect");
    expect(remedy(down("c", silent))).toContain("Do not recover");
  });
});

describe("judgeStop for b", () => {
  const going = { Stop: "granted", ShuttingDown: true };
  const b = up("b", going);
  const leave = { leaves: true };
  test.each<[string, boolean, SurveyedServer[], Partial<StopQuery>?]>([
    ["2 healthy voters", true, [up("a"), b, up("c")]],
    ["c does not respond", false, [up("a"), b, down("c")]],
    ["c does not respond", false, [up("a"), b, down("c")], leave],
    ["c is catching up", false, [up("a"), b, up("c", { LastIndex: 899 })]],
    ["c is catching up", false, [up("a"), b, up("c", { LastTerm: 1 })]],
    ["c has a log that differs", false, [up("a"), b, up("c", otherLog)]],
    ["c has other data", false, [up("a"), b, up("c", differsFrom("a"))]],
    ["c has other data", false, [up("a", differsFrom("c")), b, up("c")]],
    ["2 healthy voters", true, [up("a", differsFrom("bc")), b, up("c")]],
    ["2 healthy voters", true, [up("a", { ...differsFrom("b"), Stop: "waiting" }), b, up("c")]],
    ["c does not follow", false, [up("a"), b, idle("c")]],
    ["c has a full disk", false, [up("a"), b, up("c", { Disk: "full" })]],
    ["c is not alive in the leader's", false, [up("a", { Alive: ["a", "b"] }), b, up("c")]],
    ["c is stopping", false, [up("a"), b, up("c", going)]],
    ["a is next", false, [up("a", { Stop: "waiting" }), b, up("c")]],
    ["2 healthy voters", true, [up("a"), b, up("c", { Stop: "waiting" })]],
    ["2 healthy voters", true, [up("a", { Stop: "waiting" }), up("b", { ...going, Disk: "full" }), up("c")]],
    ["a is stopping", false, [up("a", going), up("b", { ...going, Disk: "full" }), up("c")]],
    [
      "only voter",
      true,
      ["b", "c"].map((id) => up(id, { Role: "leader", Configuration: voters(id) })),
      leave,
    ],
    ["all running servers", true, [up("a", going), b, down("c")]],
    ["a is stopping", false, [up("a", going), b, down("c", silent)]],
    ["a is stopping", false, [up("a", going), b, up("c", going)], { shutsDown: false }],
    ["already lost", true, [down("a"), b, down("c")]],
    ["already lost", true, [idle("a"), idle("b"), down("c")]],
    ["no leader responds", false, [down("a", silent), b, down("c", silent)]],
    ["no leader responds", false, [down("a"), b, idle("c", { LastContact: "2s" })]],
    ["c can lead", true, [down("a"), up("b", inEtcd), up("c", inEtcd)]],
    ["no other server can lead: a does not respond", false, [down("a"), up("b", inEtcd)]],
    ["a is stopping", false, [up("a", { ...inEtcd, ...going }), up("b", inEtcd)]],
    ["a cannot use the log", false, [up("a", withoutEtcd), up("b", inEtcd)]],
    [
      "no successor",
      false,
      [up("a", { ...inEtcd, Role: "follower" }), up("b", { ...withoutEtcd, Role: "leader" })],
    ],
    ["this server cannot lead", true, [up("a", withoutEtcd), up("b", withoutEtcd)]],
    ["no other running server has its state", false, [down("a"), up("b", withoutEtcd)]],
    ["no other running server has", false, [up("a", { ...inEtcd, LastIndex: 9 }), up("b", withoutEtcd)]],
    ["has lost entries", false, [up("a", ahead), up("b", ahead)]],
    ["has lost entries", false, [up("a", inEtcd), up("b", ahead, { ReadReplica: true })]],
    ["only voter", true, [up("b", inEtcd), up("r", inEtcd, { ReadReplica: true })]],
    ["two voters", true, [up("a", pair), up("b", pair)]],
    ["c is down", false, [up("a", pair), up("b", pair), down("c")]],
    ["c is not a voter yet", false, [up("a", pair), up("b", pair), up("c", pair)]],
    ["1 healthy voter", true, [up("a", pair), up("b", pair), down("c")], leave],
    ["not a voter", true, [up("a", { Configuration: voters("a") }), b]],
    ["only voter", true, [up("b", { Role: "leader", Configuration: voters("b") })], leave],
    [
      "c is not a voter yet",
      false,
      [up("b", { Role: "leader", Configuration: voters("b") }), fresh("c", 0)],
      leave,
    ],
  ])("%s: %p", (reason, MayStop, ...[servers, query = {}]) => {
    const verdict = judgeStop(servers, {
      ownId: "b",
      leaves: false,
      shutsDown: true,
      committedIndex: 900,
      ...query,
    });
    expect(verdict).toEqual({ MayStop, Reason: expect.stringContaining(reason) });
  });
});

describe("Interlock", () => {
  function cluster(): {
    readonly gone: Set<string>;
    send(id: string, request?: Partial<StopRequest>): { answer?: boolean };
    pass(ms: number): Promise<void>;
  } {
    const clock = new ManualClock();
    const gone = new Set<string>();
    const locks = new Map<string, Interlock>();
    const inspect = async (): Promise<SurveyedServer[]> => {
      await Promise.resolve();
      return [...locks].map(([id, lock]) => (gone.has(id) ? down(id) : up(id, lock.refreshAnnouncements())));
    };
    for (const ownId of "abc") {
      locks.set(
        ownId,
        new Interlock({
          ownId,
          clock,
          log: silentLog,
          waitMs: 2_000,
          exemption: () => undefined,
          survey: inspect,
        }),
      );
    }
    return {
      gone,
      send: (id, request) => {
        const result: { answer?: boolean } = {};
        void locks
          .get(id)
          ?.request({ kind: "leave", leaves: false, ...request })
          .then(({ MayStop }) => (result.answer = MayStop));
        return result;
      },
      pass: async (ms) => {
        await settled();
        for (let left = ms; left > 0; left -= 200) {
          clock.advance(200);
          await settled();
        }
      },
    };
  }

  test("of two simultaneous requests one is granted, and the other is refused after the wait", async () => {
    const { send, pass } = cluster();
    const results = [send("c"), send("b")];
    await pass(1_000);
    expect(results).toEqual([{}, { answer: true }]);
    await pass(1_200);
    expect(results).toEqual([{ answer: false }, { answer: true }]);
  });

  test("reservations exclude each other until they expire", async () => {
    const { send, pass } = cluster();
    const results = ["a", "b", "c"].map((id) => send(id, { kind: "reserve", waitMs: 0, holdMs: 1_000 }));
    await pass(400);
    expect(results.map(({ answer: response }) => response)).toEqual([true, false, false]);
    const later = send("b", { kind: "check" });
    await pass(400);
    expect(later).toEqual({});
    await pass(600);
    expect(later).toEqual({ answer: true });
  });

  test("a cancelled request blocks no other server", async () => {
    const { send, pass, gone } = cluster();
    const cancel = new AbortController();
    gone.add("c");
    const first = send("a", { signal: cancel.signal });
    await pass(200);
    cancel.abort();
    gone.clear();
    await pass(0);
    const second = send("b");
    await pass(0);
    expect([first, second]).toEqual([{ answer: false }, { answer: true }]);
  });
});

test("survey finds servers in configurations, queries Consul's, and times out", async () => {
  const clock = new ManualClock();
  const member = (id: string, tags: Record<string, string>): Member => ({
    name: id,
    address: addressOf(id).slice(0, -5),
    status: "alive",
    tags: { role: "consul", dc: "dc1", id, port: "8300", vsn: "2", build: "1.16.4", ...tags },
    port: 8301,
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  });
  const replies: Record<string, unknown> = {
    "10.0.0.1 Status.Report": up("a", { Configuration: voters("abcd") }).Report,
    "10.0.0.2 Status.RaftStats": { LastContact: "5ms", LastTerm: 2, LastIndex: 899 },
    "10.0.0.2 Status.Leader": addressOf("a"),
    "10.0.0.2 Status.Peers": [addressOf("a"), addressOf("b")],
    "10.0.0.4 Status.Report": up("z").Report,
  };
  const call: CallOneServer = async ({ rpc }, { method }) => {
    if (rpc.host === "10.0.0.3") return new Promise<never>(() => undefined);
    const reply = replies[`${rpc.host} ${method.name}`];
    if (reply === undefined) throw new RpcError(`unexpected ${method.name}`);
    return reply as never;
  };
  const members = (): Member[] => [
    member("a", { ft_proconsul: "4" }),
    member("b", {}),
    member("e", { dc: "dc2" }),
  ];
  const result = survey({ pool: { members }, clock, datacenter: "dc1", call }, { timeoutMs: 1_000 });
  await settled();
  clock.advance(1_000);
  expect(await result).toMatchObject([
    { ID: "c", Gossip: "unknown", Error: "no response within 1s" },
    { ID: "d", Report: null, Error: "its address belongs to the server with the ID z" },
    { ID: "a", Partial: false, Report: { Term: 2 } },
    { ID: "b", Partial: true, Report: { Role: "follower", LastIndex: 899, Configuration: voters("ab") } },
  ]);
});

test("a voter with another configuration adds no failure tolerance", () => {
  expect(diagnose([up("a"), up("b", { Configuration: voters("abcdef") }), up("c")]).FailureTolerance).toBe(0);
});

test("the remedies for the only server name their command, and expect no other leader", () => {
  const remedies = (servers: readonly SurveyedServer[]): string =>
    (diagnose(servers).Findings ?? []).map(({ Remedy }) => Remedy).join("\n");
  expect(remedies([down("a")])).toMatch(/"proconsul operator diagnose"[^]*"All servers are lost"/u);
  expect(remedies([down("a")])).not.toContain("force-leave");
  expect(remedies([up("a"), up("b"), down("c")])).toContain('"proconsul force-leave c"');
});

test("the remedy for a replaced server names its member", () => {
  const { Findings } = diagnose([up("a"), up("b"), up("c"), down("d", { Address: addressOf("c") })]);
  expect(Findings?.[0]?.Remedy).toContain('"proconsul force-leave d"');
});

test.each([
  ["the peer closed the connection during the handshake", true],
  ["x509: certificate has expired", false],
])("after %p, an awaited restore is suspected: %p", (text, isSuspected) => {
  const { Findings } = diagnose([up("a"), up("b"), down("c", { Error: text })]);
  expect(JSON.stringify(Findings).includes("awaits a restore")).toBe(isSuspected);
});
