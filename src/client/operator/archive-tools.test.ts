import { expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { gunzipSync } from "node:zlib";
import { archiveTools } from "./archive-tools.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";

const state = new Uint8Array(8 * 1_048_576).map((_, at) => (at * 7 + (at >> 9)) & 0xff);

/** Counts event loop iterations while `work` runs. */
async function turnsBeside(work: Promise<unknown>): Promise<number> {
  let turns = 0;
  let isDone = false;
  const finished = work.finally(() => (isDone = true));
  while (!isDone) {
    await new Promise((resolve) => setImmediate(resolve));
    turns += 1;
  }
  await finished;
  return turns;
}

test("hashing and compressing a large state yields to the event loop", async () => {
  const sum = archiveTools.sha256();
  expect(await turnsBeside(sum.add(state))).toBeGreaterThanOrEqual(16);
  expect(sum.hex()).toBe(createHash("sha256").update(state).digest("hex"));
  const packed = collectBytes(archiveTools.gzip([state.subarray(0, 5), state.subarray(5)]));
  expect(await turnsBeside(packed)).toBeGreaterThanOrEqual(16);
  expect(Buffer.compare(gunzipSync(await packed), state)).toBe(0);
});
