import { expect, test } from "bun:test";
import { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { testPool } from "../testing/kit.ts";
import { findOverruledFailures } from "./overruled-failures.ts";

const members = ["a", "b", "c"].map((name) => ({
  ...testPool.localMember(),
  name,
  tags: { id: `id-${name}` },
}));
const servers = [["id-a"], ["id-a", "id-b"], []].map((Overruled) =>
  SurveyedServer.make({ Report: ServerReport.make({ Overruled }) }),
);

test.each([
  ["abc", "2 members that still answered the servers: a, b."],
  ["b", "servers: b and 1 more."],
  ["", "servers."],
])("a caller that may read '%s' learns only those names", async (readable, end) => {
  const filter = async (names: readonly string[]): Promise<string[]> =>
    names.filter((name) => readable.includes(name));
  expect((await findOverruledFailures(servers, members, filter))?.Fact).toEndWith(end);
  expect(await findOverruledFailures(servers.slice(2), members, filter)).toBeUndefined();
});
