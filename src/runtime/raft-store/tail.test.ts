import { expect, test } from "bun:test";
import fc from "fast-check";
import { logIndex, term } from "../../domain/log-index.ts";
import type { Entry } from "../../raft/core/entry.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import { change, someEntries } from "../../raft/node/testing/log-store-contract.ts";
import { toLoggedCommit } from "./journal-record.ts";
import { LogTail } from "./tail.ts";

const step = fc.record({
  kind: fc.constantFrom("append", "append", "truncate", "restart", "compact", "move"),
  distance: fc.nat(5),
  count: fc.nat(3),
});

test("holds exactly the entries of the log whose commits have not been moved", () => {
  const property = fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
    const hardState = { term: term(1), votedFor: undefined };
    const tail = new LogTail({ firstIndex: logIndex(1), lastIndex: logIndex(0), hardState });
    let expected: { readonly entry: Entry; readonly sequence: number }[] = [];
    for (const [sequence, { kind, distance, count }] of steps.entries()) {
      const { firstIndex, lastIndex } = tail.bounds;
      if (kind === "move") {
        const commits = tail.next(sequence - distance);
        if (commits.length > 0) tail.moved(commits);
        expected = expected.filter((one) => !commits.some((moved) => moved.sequence === one.sequence));
      } else {
        const earlier = logIndex(Math.max(firstIndex, lastIndex - distance));
        const restartAfter = kind === "restart" ? logIndex(earlier + count) : undefined;
        const truncateFrom = kind === "truncate" ? earlier : undefined;
        const from = truncateFrom ?? (restartAfter ?? lastIndex) + 1;
        const entries = someEntries(from, from + count - 1);
        const changes = [change({ restartAfter, truncateFrom, entries })];
        const compactThrough = kind === "compact" ? earlier : undefined;
        tail.add({ sequence, commit: toLoggedCommit({ changes, compactThrough }, entryCodec) });
        expected = [
          ...expected.filter(({ entry }) => entry.index < from),
          ...entries.map((entry) => ({ entry, sequence })),
        ].filter(({ entry }) => entry.index >= tail.bounds.firstIndex);
      }
      const held = Array.from({ length: tail.bounds.lastIndex + 10 }, (_, index) => tail.entry(index));
      expect(held.filter((entry) => entry !== undefined)).toEqual(expected.map(({ entry }) => entry));
    }
  });
  fc.assert(property, { numRuns: 300 });
});
