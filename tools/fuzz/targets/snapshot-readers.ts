/** Fuzz targets for the commands that read a snapshot's state without a server. */
import { diffStates } from "../../../src/client/snapshot/diff.ts";
import { itemsOf, recordsOf } from "../../../src/client/snapshot/items.ts";
import { originOf } from "../../../src/client/snapshot/origin.ts";
import { checkReplay } from "../../../src/client/snapshot/replay.ts";
import { objectKinds } from "../../../src/client/snapshot/restore-kinds.ts";
import {
  planObjectRestore,
  type ObjectRestoreOptions,
} from "../../../src/client/snapshot/restore-objects.ts";
import { encodeState } from "../../../src/client/snapshot/testing/archives.ts";
import { SnapshotDecoder } from "../../../src/client/operator/snapshot-records.ts";
import { SnapshotStatsReader } from "../../../src/client/operator/snapshot-stats.ts";
import { joinBytes } from "../../../src/lib/bytes/join-bytes.ts";
import { StateStore } from "../../../src/state/store/store.ts";
import { pure, refusable, type FuzzTargetPlan } from "../target.ts";
import { stateBytes } from "./server.ts";
import { stateMachine } from "../../../src/fsm/state-machine.ts";

/** Returns the intact recorded states, then each of their records as a state of its own. */
function states(): readonly Uint8Array[] {
  const header = encodeState([]);
  const full = stateBytes().filter((state) => (refusable(() => recordsOf(state)) ?? []).length > 0);
  const records = full.flatMap((state) => recordsOf(state));
  return [...full, ...records.map(({ type, value }) => joinBytes([header, Uint8Array.of(type), value]))];
}

function replay(state: Uint8Array): Uint8Array {
  const machine = stateMachine(new StateStore());
  machine.restore(state);
  return joinBytes([...machine.snapshot()]);
}

/** Planning sends no request, so it needs no client. */
const restoreOptions = { kinds: [...objectKinds.keys()], ownToken: "", prune: true, wallMs: () => 0 };

export const snapshotReaderTargets: readonly FuzzTargetPlan[] = [
  pure({ name: "snapshot-inspect", form: "msgpack", seeds: states }, (state) => {
    refusable(() => originOf({ index: 1, state }));
    const stats = new SnapshotStatsReader({ depth: 2, prefix: "" });
    stats.push(state);
    stats.end();
    stats.byKey();
  }),
  pure({ name: "snapshot-decode", form: "msgpack", seeds: states }, (state) => {
    const decoder = new SnapshotDecoder();
    decoder.push(state);
    decoder.end();
  }),
  pure(
    { name: "snapshot-upgrade-check", form: "msgpack", seeds: states },
    (state) => void checkReplay(state, replay),
  ),
  {
    name: "snapshot-diff",
    form: "msgpack",
    open: () => {
      const seeds = states();
      const sound = itemsOf(recordsOf(seeds[0] ?? new Uint8Array()));
      const run = (state: Uint8Array): void => {
        const items = refusable(() => itemsOf(recordsOf(state)));
        if (items === undefined) return;
        refusable(() => diffStates(sound, items, { kinds: [], prefixes: [] }));
        refusable(() => planObjectRestore(items, sound, restoreOptions as unknown as ObjectRestoreOptions));
      };
      return { seeds, run };
    },
  },
];
