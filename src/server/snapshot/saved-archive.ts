/**
 * Packs a snapshot into an archive whose length is known before its first byte, without a file or a large buffer.
 *
 *     encode and count ─▶ encode, compress and count ─▶ encode, compress and send
 *
 * The tar header needs the first count, and the response the second. A small archive is kept from the second pass.
 */
import { countBytes, type SizedChunks, inPlace, type EncodedChunks } from "../../lib/bytes/sized-chunks.ts";
import type { Clock } from "../../lib/clock.ts";
import type { ConsensusSnapshot } from "../../ports/consensus.ts";
import { packArchive, type ArchiveTools, type SnapshotPosition } from "../../wire/snapshot/archive.ts";
import { withWorkingGzip } from "./stored-gzip.ts";

const retainedBytesMax = 4 * 1024 * 1024;
const voterSuffrage = 0;
const nonvoterSuffrage = 1;

interface PackDeps {
  readonly tools: ArchiveTools;
  readonly clock: Clock;
}

/** Counts the state's bytes. Each call of the result packs the same archive anew. */
export async function preparePacking(
  { tools, clock }: PackDeps,
  state: EncodedChunks,
  position: SnapshotPosition,
): Promise<() => AsyncIterable<Uint8Array>> {
  const sizeBytes = await clock.slicer.run(countBytes(state, clock.heap));
  const header = { position, modifiedSeconds: Math.floor(clock.wallMs() / 1000) };

  async function* encodeInTurns(): AsyncGenerator<Uint8Array> {
    await clock.slicer.checkpoint();
    for (const chunk of inPlace(state)) {
      clock.heap?.recordGarbage(chunk.length);
      yield chunk;
      await clock.slicer.checkpoint();
    }
  }
  return () => packArchive(tools, { sizeBytes, chunks: encodeInTurns() }, header);
}

/** Runs the counting passes. */
export async function measureArchive(deps: PackDeps, snapshot: ConsensusSnapshot): Promise<SizedChunks> {
  const tools = await withWorkingGzip(deps.tools, deps.clock);
  const pack = await preparePacking({ ...deps, tools }, snapshot.state, positionOf(snapshot));

  let retained: Uint8Array[] | undefined = [];
  let sizeBytes = 0;
  for await (const chunk of pack()) {
    sizeBytes += chunk.length;
    if (sizeBytes > retainedBytesMax) retained = undefined;
    retained?.push(chunk);
  }
  return { sizeBytes, chunks: retained ?? pack() };
}

function positionOf({ id, index, term, servers, configurationIndex }: ConsensusSnapshot): SnapshotPosition {
  const Servers = servers.map((one) => ({
    Suffrage: one.voter ? voterSuffrage : nonvoterSuffrage,
    ID: one.id,
    Address: one.address,
  }));
  return {
    ID: id,
    Index: index,
    Term: term,
    ConfigurationIndex: configurationIndex,
    Configuration: { Servers },
  };
}
