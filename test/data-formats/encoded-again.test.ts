/** A leader installs the state that it decoded from a backup, and sends its own encoding of that to the followers. */
import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { readSnapshotBytes } from "../../src/client/operator/snapshot-archive.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { StateStore } from "../../src/state/store/store.ts";

const read = (path: string): Buffer => readFileSync(join(import.meta.dir, path));
const fromConsul = /H4sI[^"]+/u.exec(read("../fixtures/vectors/fsm_snapshot.json").toString())![0];
const archives = readdirSync(import.meta.dir)
  .filter((name) => name.endsWith(".snap"))
  .map((name) => ({ name, archive: read(name) }));

function encodeAgain(state: Uint8Array): Buffer {
  const machine = stateMachine(new StateStore());
  machine.restore(state);
  return Buffer.concat([...machine.snapshot()]);
}

test.each([...archives, { name: "Consul's snapshot", archive: Buffer.from(fromConsul, "base64") }])(
  "$name gives the leader and its followers the same state",
  async ({ archive }) => {
    const onLeader = encodeAgain((await readSnapshotBytes(archive)).state);
    expect(encodeAgain(onLeader).toString("latin1")).toBe(onLeader.toString("latin1"));
  },
);
