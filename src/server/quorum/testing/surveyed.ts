/** Builds the servers of a survey. */
import { ServerReport, SurveyedServer } from "../../../wire/structs/quorum.ts";

export const addressOf = (id: string): string => `10.0.0.${id.charCodeAt(0) - 96}:8300`;
export const voters = (ids: string): ServerReport["Configuration"] =>
  Array.from(ids, (ID) => ({ ID, Address: addressOf(ID), Voter: true }));

/** A healthy server of the cluster a, b, c, which a leads. */
export function up(
  ID: string,
  report: Partial<ServerReport> = {},
  rest: Partial<SurveyedServer> = {},
): SurveyedServer {
  const Report = ServerReport.make({
    ID,
    Role: ID === "a" ? "leader" : "follower",
    Leader: addressOf("a"),
    LastContact: "10ms",
    Term: 2,
    LastTerm: 2,
    LastIndex: 900,
    CommitIndex: 900,
    Configuration: voters("abc"),
    Alive: ["a", "b", "c"],
    ...report,
  });
  return SurveyedServer.make({ ID, Name: ID, Address: addressOf(ID), Gossip: "alive", Report, ...rest });
}
export const down = (id: string, rest: Partial<SurveyedServer> = {}): SurveyedServer =>
  up(id, {}, { Report: null, Gossip: "failed", Error: "connect: connection refused", ...rest });
export const idle = (
  id: string,
  report: Partial<ServerReport> = {},
  rest: Partial<SurveyedServer> = {},
): SurveyedServer => up(id, { Role: "candidate", Leader: "", LastContact: "1m", ...report }, rest);
export const fresh = (id: string, BootstrapExpect: number): SurveyedServer =>
  idle(id, { Configuration: [], LastIndex: 0, LastTerm: 0 }, { BootstrapExpect });
