/**
 * Packs a snapshot into an archive whose length is known before its first byte, without a file or a large buffer.
 *
 *     read the stored snapshot, compress and count ─▶ encode, compress and send
 *
 * The response needs the count. A small archive is kept from the first pass. Without a readable stored snapshot, the
 * first pass encodes too, after one more encoding that counts the state's bytes for the tar header.
 */
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { EvenPieces } from "../../lib/bytes/even-pieces.ts";
import { countBytes, type SizedChunks, inPlace, type EncodedChunks } from "../../lib/bytes/sized-chunks.ts";
import type { Clock } from "../../lib/clock.ts";
import type { ConsensusSnapshot } from "../../ports/consensus.ts";
import {
  packArchive,
  type ArchiveHeader,
  type ArchiveTools,
  type SnapshotPosition,
} from "../../wire/snapshot/archive.ts";
import { withWorkingGzip } from "./stored-gzip.ts";

const retainedBytesMax = 4 * 1024 * 1024;
/** The size in which a snapshot file is read, so that its chunks need no copy. */
const pieceBytes = 128 * 1024;
const voterSuffrage = 0;
const nonvoterSuffrage = 1;

interface PackDeps {
  readonly tools: ArchiveTools;
  readonly clock: Clock;
}

type Pack = () => AsyncIterable<Uint8Array>;

/** Counts the state's bytes. Each call of the result packs the same archive anew. */
export async function preparePacking(
  deps: PackDeps,
  state: EncodedChunks,
  position: SnapshotPosition,
): Promise<Pack> {
  const { clock } = deps;
  const sizeBytes = await clock.slicer.run(countBytes(state, clock.heap));
  const header = headerOf(clock, position);
  return () => pack(deps, { sizeBytes, chunks: encode(clock, state) }, header);
}

/** Runs the counting passes. */
export async function measureArchive(deps: PackDeps, snapshot: ConsensusSnapshot): Promise<SizedChunks> {
  // The engine logs why its snapshot is unreadable. Any other error recurs in the second attempt.
  const measured = await measureStored(deps, snapshot).catch(() => undefined);
  if (measured !== undefined) return measured;

  const packAnew = await preparePacking(await withCompressor(deps), snapshot.state, positionOf(snapshot));
  return measure(packAnew(), packAnew);
}

/** Sends a large archive from memory, so that a slow reader holds no file, and a later disk fault cannot abort it. */
async function measureStored(deps: PackDeps, snapshot: ConsensusSnapshot): Promise<SizedChunks | undefined> {
  const { stored, state } = snapshot;
  if (stored === undefined) return undefined;

  const { clock } = deps;
  const working = await withCompressor(deps);
  const header = headerOf(clock, positionOf(snapshot));
  return measure(pack(working, stored, header), () =>
    pack(working, { sizeBytes: stored.sizeBytes, chunks: encode(clock, state) }, header),
  );
}

async function measure(archive: AsyncIterable<Uint8Array>, packAnew: Pack): Promise<SizedChunks> {
  let retained: Uint8Array[] | undefined = [];
  let sizeBytes = 0;
  for await (const chunk of archive) {
    sizeBytes += chunk.length;
    if (sizeBytes > retainedBytesMax) retained = undefined;
    retained?.push(chunk);
  }
  return { sizeBytes, chunks: retained ?? packAnew() };
}

async function withCompressor({ tools, clock }: PackDeps): Promise<PackDeps> {
  return { tools: await withWorkingGzip(tools, clock), clock };
}

function pack(
  { tools, clock }: PackDeps,
  state: SizedChunks,
  header: ArchiveHeader,
): AsyncIterable<Uint8Array> {
  return packArchive(tools, { sizeBytes: state.sizeBytes, chunks: inTurns(clock, state.chunks) }, header);
}

/** Yields pieces of one size, because the compressed bytes depend on where the pieces end. */
async function* inTurns({ slicer }: Clock, chunks: ByteSource): AsyncGenerator<Uint8Array> {
  const pieces = new EvenPieces(pieceBytes);
  await slicer.checkpoint();
  for await (const chunk of chunks) {
    yield* pieces.push(chunk);
    await slicer.checkpoint();
  }
  yield* pieces.end();
}

function* encode({ heap }: Clock, state: EncodedChunks): Generator<Uint8Array> {
  for (const chunk of inPlace(state)) {
    heap?.recordGarbage(chunk.length);
    yield chunk;
  }
}

function headerOf(clock: Clock, position: SnapshotPosition): ArchiveHeader {
  return { position, modifiedSeconds: Math.floor(clock.wallMs() / 1000) };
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
