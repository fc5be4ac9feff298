import { expect, test } from "bun:test";
import { nextChoice, noChoice, parseChoice, renderChoice } from "./cluster-choice.ts";

/** Each word is a server's name and its ID, with `+` if it has a leader. */
const sightingsOf = (text: string) =>
  text
    .split(" ")
    .map((word) => ({
      name: word.charAt(0),
      id: /[A-Z]/u.exec(word)?.[0] ?? "",
      hasLeader: word.endsWith("+"),
    }));

test.each([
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
])("after the surveys %j, an agent uses %p", (surveys, id) => {
  let choice = noChoice;
  for (const text of surveys)
    choice = nextChoice(choice, { sightings: sightingsOf(text), mayBeElecting: false });
  expect(choice.id).toBe(id);
});

test("the file keeps a choice, also as an editor saves it, and a damaged one is no choice", () => {
  const choice = { id: "a".repeat(16), refused: ["b".repeat(16)], servers: ["one", "two"] };
  expect(parseChoice(`\uFEFF${renderChoice(choice).replaceAll("\n", "\r\n")}`)).toEqual(choice);
  expect(parseChoice(`${choice.id}\n${choice.id} x`)).toEqual({ ...noChoice, id: choice.id });
  for (const text of ["", "\0\0", renderChoice(noChoice)]) expect(parseChoice(text)).toEqual(noChoice);
});
