import { expect, test } from "bun:test";
import { hidingResources } from "./absence.ts";

const needed = ["service", "node"];

test.each([
  ["an unfiltered list with all permissions", { granted: [true, true] }, undefined],
  ["an unfiltered list without one permission", { granted: [true, false] }, ["node"]],
  ["a list that a narrower rule filters", { granted: [true, true], isFiltered: true }, needed],
  [
    "a readable object in a filtered list",
    { granted: [true, true], isFiltered: true, isExact: true },
    undefined,
  ],
  ["an object whose permissions are unknown", { granted: undefined, isExact: true }, needed],
  ["a filtered list that names no permission", { needed: [], granted: [], isFiltered: true }, []],
])("finds what hides %s", (_, read, expected) => {
  expect(hidingResources({ isExact: false, isFiltered: false, needed, ...read })).toEqual(expected);
});
