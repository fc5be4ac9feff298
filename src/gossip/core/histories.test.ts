import { expect, test } from "bun:test";
import { recordCases } from "../../lib/testing/recorded.ts";
import { runHistory } from "./testing/history.ts";

/** Makes the digest independent of the order in which a core writes an object's fields. */
function sortFields(value: unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(sortFields);
  const fields = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([name, field]) => [name, sortFields(field)]));
}

test("seeded histories keep their packets, effects, log lines and snapshot files", async () => {
  const recorded = await recordCases(100, (draw, record) =>
    runHistory(draw, {
      started: (_input, read) => record("start", read),
      stepped: (observation) => {
        record("step", sortFields(observation));
        for (const effect of observation.effects) {
          record(effect.kind === "member" ? `member ${effect.event.kind}` : effect.kind);
        }
      },
    }),
  );

  expect(recorded).toMatchInlineSnapshot(`
    "50 announceMeta
    144 forceLeft
    1612 keyOperation
    167 keyringAnswered
    27 leaveSwim
    20 left
    358 member failed
    1558 member join
    134 member leave
    143 member reap
    140 member update
    101 nameVote
    419 query
    148 queryAck
    139 queryDone
    836 queryResponse
    177 reconnect
    4640 send
    34 shutdown
    2417 snapshotAppend
    28 snapshotReplace
    300 start
    14700 step
    768 userEvent
    7da23acd587760b7"
  `);
}, 120_000);
