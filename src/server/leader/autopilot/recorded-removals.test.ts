import { expect, test } from "bun:test";
import { recordCases, type Draw, type Recorder } from "../../../lib/testing/recorded.ts";
import type { KnownServer } from "./autopilot-core.ts";
import { planRemovals } from "./autopilot-pruning.ts";

function runCase(draw: Draw, record: Recorder): void {
  const ids = ["d", "a", "s10", "s9", "B", "c", "e", "f"].filter(() => draw.chance(2, 3));
  const servers = ids.map((id) => ({ id, address: `${id}:8300`, voter: draw.chance(3, 4) }));
  const known = new Map<string, KnownServer>();
  for (const id of [...ids, "unconfigured"]) {
    const nodeStatus = draw.oneOf([
      "alive",
      "alive",
      "alive",
      "failed",
      "left",
      "unknown",
      undefined,
    ] as const);
    if (nodeStatus !== undefined) known.set(id, { id, nodeStatus } as KnownServer);
  }
  const settings = { minQuorum: draw.oneOf([0, 0, 1, 3, 4, 9]), hasExternalLog: draw.chance(1, 5) };

  record("case", servers, [...known.values()], settings);
  for (const action of planRemovals(Object.freeze(servers), known, settings)) {
    record(action.kind === "keep" ? action.why : action.kind, action.id);
  }
}

test("seeded configurations give the recorded removals", async () => {
  expect(await recordCases(1_000, runCase)).toMatchInlineSnapshot(`
    "1000 case
    485 removal of a majority of servers is not safe
    1764 remove
    848 would leave fewer voters than the minimum number allowed
    1fbbc26b83837fd2"
  `);
});
