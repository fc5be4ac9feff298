import { expect, test } from "bun:test";
import { renderRecoveryPeers } from "./quorum.ts";
import { certificatesOf, type Gauges } from "../../../client/agent/certificates.ts";
import { healthOfCluster, viewOfDiagnosis } from "./servers.ts";

const member = (Name: string, Status: number, Tags = {}) => ({ Name, Addr: "10.0.0.1", Status, Tags });

test("the recovery file keeps a read replica out of the quorum, and omits lost servers", () => {
  const servers = ["kept", "lost", "replica"].map((Node) => ({
    ID: `id-${Node}`,
    Node,
    Address: `${Node}:8300`,
    Leader: false,
    Voter: Node !== "replica",
  }));
  const members = [member("kept", 1), member("lost", 4), member("replica", 1)];
  expect(JSON.parse(renderRecoveryPeers(servers, members))).toEqual([
    { id: "id-kept", address: "kept:8300", non_voter: false },
    { id: "id-replica", address: "replica:8300", non_voter: true },
  ]);
});

test("a lost voter comes first, and no other voter may restart", () => {
  const server = (Name: string, LastIndex?: number) => ({
    Name,
    Address: `${Name}:8300`,
    ReadReplica: Name === "replica",
    Report: LastIndex === undefined ? undefined : { LastIndex, LastContact: "20ms", Mismatches: [] },
  });
  const diagnosis = {
    Leader: "b",
    Voters: ["a", "b", "c"],
    Critical: ["a", "b"],
    FailureTolerance: 0,
    Findings: [],
    Servers: [server("a", 7), server("b", 9), server("c"), server("replica", 9)],
  };
  const members = [
    member("a", 1, { build: "1.16.4:abcdef" }),
    member("b", 1, { build: "1.16.4:", ft_proconsul: "5", proconsul: "0.2.0" }),
  ];
  const view = viewOfDiagnosis(diagnosis, members, undefined);
  expect(
    view.rows.map(({ name, role, restart, behindCount, version }) => [
      name,
      role,
      restart,
      behindCount,
      version,
    ]),
  ).toEqual([
    ["c", "voter", "down", undefined, ""],
    ["b", "leader", "losesQuorum", 0, "Proconsul 0.2.0"],
    ["a", "voter", "losesQuorum", 2, "Consul 1.16.4"],
    ["replica", "replica", "safe", 0, ""],
  ]);
  expect(healthOfCluster(view)).toBe("critical");
});

test("without a leader, only a voter is worth starting, and no restart is called safe", () => {
  const Report = { LastIndex: 9, LastContact: "0", Mismatches: [] };
  const Servers = Object.entries({ a: Report, b: undefined, removed: undefined, started: Report }).map(
    ([Name, report]) => ({ Name, Address: Name, ReadReplica: false, Report: report }),
  );
  const diagnosis = {
    Leader: "",
    Voters: ["a", "b"],
    Critical: [],
    FailureTolerance: 0,
    Findings: [],
    Servers,
  };

  expect(
    viewOfDiagnosis(diagnosis, [], undefined).rows.map(({ name, restart }) => `${name} ${restart}`),
  ).toEqual(["b down", "removed downNoVote", "a noLeader", "started noVote"]);
});

test("while no server responds, none counts as removed, and each is worth starting", () => {
  const Servers = ["a", "b"].map((Name) => ({ Name, Address: Name, ReadReplica: false, Report: undefined }));
  const diagnosis = { Leader: "", Voters: [], Critical: [], FailureTolerance: 0, Findings: [], Servers };
  const row = { role: "unknown", restart: "down" };
  expect(viewOfDiagnosis(diagnosis, [], undefined)).toMatchObject({ isUnknown: true, rows: [row, row] });
});

test("a cluster whose servers hold different data is critical", () => {
  const healthWith = (Mismatches: { Name: string }[]) => {
    const Report = { LastIndex: 9, LastContact: "0", Mismatches };
    const Servers = ["a", "b", "c"].map((Name) => ({ Name, Address: Name, ReadReplica: false, Report }));
    const diagnosis = {
      Leader: "a",
      Voters: ["a", "b", "c"],
      Critical: [],
      FailureTolerance: 1,
      Findings: [],
      Servers,
    };
    return healthOfCluster(viewOfDiagnosis(diagnosis, [], undefined));
  };
  expect([healthWith([]), healthWith([{ Name: "b" }])]).toEqual(["passing", "critical"]);
});

const gauges = (values: Readonly<Record<string, number>>): Gauges => ({
  atMs: 1_000_000,
  all: Object.entries(values).map(([name, Value]) => ({ Name: `consul.${name}`, Value, Labels: {} })),
});

test("certificates are rated by the time left, and a renewed leaf is not listed", () => {
  const day = 86_400;
  const found = gauges({
    "agent.tls.cert.expiry": 3 * day,
    "host.agent.tls.cert.expiry": 3 * day,
    "mesh.active-signing-ca.expiry": 20 * day,
    "leaf-certs.cert_expiry": day,
  });
  expect(certificatesOf(found, 400 * day * 1_000).map(({ kind, health }) => [kind, health])).toEqual([
    ["agent", "critical"],
    ["signer", "warning"],
    ["root", "passing"],
  ]);
});

test.each([
  [3_600, "passing"],
  [-1, "critical"],
])("certificates whose renewal is overdue in %d s are %s", (seconds, health) => {
  const found = gauges({
    "agent.tls.cert.expiry": 20_000,
    "agent.tls.cert.renewal_deadline": seconds,
    "mesh.active-signing-ca.expiry": 400_000,
    "mesh.active-signing-ca.renewal_deadline": seconds,
  });
  expect(certificatesOf(found, undefined)).toMatchObject([{ health }, { health }]);
});
