import { expect, test } from "bun:test";
import { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { peerClusterIds } from "./cluster-id.ts";

const servers = ["a", "b"].map((id) => ({ id, address: id, voter: id === "a" }));
const server = (ID: string, report: Partial<ServerReport> | null = {}): SurveyedServer =>
  SurveyedServer.make({ ID, Report: report && ServerReport.make({ Term: 3, Leader: "a", ...report }) });

test.each<[string, SurveyedServer[], string[] | undefined]>([
  ["none has an ID", [server("b")], []],
  ["a peer has one", [server("b", { ClusterID: "x" })], ["x"]],
  ["a server that is no peer has one", [server("b"), server("c", { ClusterID: "x" })], []],
  ["a peer is down", [server("b", null)], undefined],
  ["a peer was added during the survey", [], undefined],
  ["a peer is in an earlier term", [server("b", { Term: 2 })], undefined],
  ["a peer leads another cluster", [server("b", { Leader: "b", ClusterID: "x" })], undefined],
])("the peers' IDs if %s", (_, others, expected) => {
  expect(peerClusterIds({ servers, term: 3, leaderAddress: "a" }, [server("a"), ...others])).toEqual(
    expected,
  );
});
