import { expect, test } from "bun:test";
import { finding } from "../../server/quorum/finding.ts";
import { QuorumDiagnosis, SurveyedServer } from "../../wire/structs/quorum.ts";
import { withRejoinAdvice } from "./rejoin-findings.ts";

test.each([
  { kind: "agent-token", responds: true, isAlone: false, advised: ["agent-token"] },
  { kind: "tls", responds: false, isAlone: false, advised: ["tls"] },
  { kind: "tls", responds: true, isAlone: false, advised: [] },
  { kind: "down", responds: true, isAlone: true, advised: ["no-gossip"] },
  { kind: "down", responds: false, isAlone: true, advised: [] },
])(
  "advises an invitation only for this agent's own stale secrets: %j",
  ({ kind, responds, isAlone, advised }) => {
    const diagnosis = QuorumDiagnosis.make({
      Servers: [
        { Name: "own", Report: {} },
        { Name: "other", Report: responds ? {} : null },
      ] as unknown as QuorumDiagnosis["Servers"],
      Findings: [finding("warning", kind, { fact: "" })],
    });
    const { Findings } = withRejoinAdvice(diagnosis, { nodeName: "own", isAlone });
    const found = Findings?.filter(({ Remedy }) => Remedy.includes("cluster invite -server -node=own"));
    expect(found?.map(({ Kind }) => Kind)).toEqual([...advised]);
  },
);

test.each([
  ["own", "", true],
  ["own", "own", true],
  ["own", "other", false],
  ["client", "", false],
])("cautions a server that may be the last: %s with leader %j", (nodeName, Leader, isCautioned) => {
  const diagnosis = QuorumDiagnosis.make({
    Leader,
    Servers: [SurveyedServer.make({ Name: "own" })],
    Findings: [finding("warning", "tls", { fact: "" })],
  });
  const { Findings } = withRejoinAdvice(diagnosis, { nodeName, isAlone: true });
  expect(Findings?.[0]?.Remedy.includes("last copy")).toBe(isCautioned);
});

test("advises a join first to a server that gossips with nobody", () => {
  const Servers = [{ Name: "other", Report: {} }] as unknown as QuorumDiagnosis["Servers"];
  const { Findings } = withRejoinAdvice(QuorumDiagnosis.make({ Servers }), {
    nodeName: "own",
    isAlone: true,
  });
  expect(Findings?.[0]?.Remedy).toStartWith('Run "proconsul join ADDRESS"');
});
