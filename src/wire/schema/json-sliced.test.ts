import { expect, test } from "bun:test";
import { completeWork, isSliced } from "../../lib/async/sliced-work.ts";
import { list, map } from "./collections.ts";
import { jsonSliced } from "./json-sliced.ts";
import { str } from "./scalars.ts";
import { field, struct } from "./struct.ts";

const Row = struct("Row", { Name: str, Tags: list(str) });
const Rows = struct("Rows", {
  Title: str,
  List: field(list(Row), { omitEmptyJson: true }),
  ByName: map(Row),
  Last: str,
});

test.each([0, 255, 256, 384, 700])("renders %d rows as the codec does, in steps from 256", (count) => {
  const List = Array.from({ length: count }, (_, at) => ({
    Name: `${["\u{1F600}", "\uFF5E", '"<', ""][at % 4]}${(at * 7919) % 1000}`,
    Tags: at === 300 ? Array.from({ length: 300 }, () => "é") : null,
  }));
  const ByName = Object.fromEntries(List.map((row) => [row.Name, row]));
  const value = { Title: "ü", List, ByName, Last: "ß" };
  const outcome = jsonSliced(Rows, value);
  expect(isSliced(outcome)).toBe(count >= 256);
  expect(Buffer.from(completeWork(outcome)).toString()).toBe(Rows.json(value));
});
