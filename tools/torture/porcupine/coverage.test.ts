import { expect, test } from "bun:test";
import { findCoverageGaps } from "./coverage.ts";

const counts = {
  resumptions: 8,
  transactions: 100,
  "tree deletions": 100,
  "operations at the client agent": 100,
  "streamed writes at agent 1": 1_000,
  "resumptions at agent 1": 8,
};

test("requires resumptions in proportion to the histories", () => {
  expect(findCoverageGaps(counts, 4, 1)).toEqual([]);
  expect(findCoverageGaps(counts, 5, 1)).toEqual(["INCOMPLETE with 8 of 10 resumptions"]);
});

test("requires each agent to stream and resume", () => {
  expect(findCoverageGaps(counts, 4, 2)).toEqual([
    "INCOMPLETE with 0 of 80 streamed writes at agent 2",
    "INCOMPLETE with 0 of 1 resumptions at agent 2",
  ]);
});
