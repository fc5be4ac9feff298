import { expect, test } from "bun:test";
import { nextChoice, noChoice, parseChoice, renderChoice, withCluster } from "./cluster-choice.ts";

/** Each word is a server's name and its ID, with `+` if it has a leader. */
const statusesOf = (text: string) =>
  text.split(" ").map((word) => ({
    name: word.charAt(0),
    lastIndex: -word.charCodeAt(0),
    id: /[A-Z]/u.exec(word)?.[0] ?? "",
    hasLeader: word.endsWith("+"),
  }));

const factsOf = (text: string) => ({
  statuses: statusesOf(text),
  mayBeElecting: false,
  hasOlderServers: false,
  present: ["a", "b", "c"],
});

test.each([
  [["a+ bB+"], ""],
  [["aA+ zA+", "aA+ bB+", "aB+ bB+"], "B"],
  [["a+"], ""],
  [["aA"], ""],
  [["aA+ bB+ cB+"], "B"],
  [["bB+ aA+"], "A"],
  [["aA+", "bB+"], "B"],
  [["aA+", "bB"], "A"],
  [["aA+", "b+"], "A"],
  [["aA+", "aA bB+"], "B"],
  [["aA+", "aA+ bB+ cB+"], "A"],
  [["aA+", "aA+ bB", "bB+"], "A"],
  [["aA+", "aA+ bB+", "a bB+"], "A"],
  [["aA+", "aA+ bB+", "aB+ bB+"], "B"],
  [["aA+ cA+ bB+", "aB+ bB+"], "A"],
  [["aA+", "aA+ bB+", "bB+ cC+"], "C"],
  [["aA+", "bB+", "aA+ bB+", "aA+"], "B"],
])("after the polls %j, an agent uses %p", (polls, id) => {
  let choice = noChoice;
  for (const text of polls) choice = nextChoice(choice, factsOf(text));
  expect(choice.id).toBe(id);
});

test("the file keeps a choice, also as an editor saves it, and a damaged one is no choice", () => {
  const choice = { id: "a".repeat(16), refused: ["b".repeat(16)], servers: ["one", "two"] };
  expect(parseChoice(`\uFEFF${renderChoice(choice).replaceAll("\n", "\r\n")}`)).toEqual(choice);
  expect(parseChoice(`${choice.id}\n${choice.id} x`)).toEqual({ ...noChoice, id: choice.id });
  for (const text of ["", "\0\0", renderChoice(noChoice)]) expect(parseChoice(text)).toEqual(noChoice);
});

test("an agent makes no choice beside a server of a release without IDs", () => {
  expect(nextChoice(noChoice, { ...factsOf("aA+"), hasOlderServers: true })).toEqual(noChoice);
});

test("a join keeps the refusals if it names the agent's cluster, and the cluster if it names none", () => {
  const choice = { id: "A", refused: ["B"], servers: ["a"] };
  expect(["A", "", "B"].map((id) => withCluster(choice, id))).toEqual([
    choice,
    { ...choice, refused: [] },
    { ...noChoice, id: "B" },
  ]);
});

test("an agent does not move while its cluster may be electing", () => {
  const choice = { ...noChoice, id: "A" };
  expect(nextChoice(choice, { ...factsOf("aA bB+"), mayBeElecting: true }).id).toBe("A");
});
