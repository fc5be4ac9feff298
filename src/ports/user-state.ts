/**
 * Decodes the state of a user's restore within the process's memory.
 *
 * Only a restore may be refused for lack of memory. A server that starts, or installs its leader's snapshot, has no
 * alternative.
 */
import { interruptible } from "../lib/async/sliced-work.ts";
import type { Clock } from "../lib/clock.ts";
import { MemoryGuard } from "../lib/scheduling/memory-guard.ts";
import type { LoadedState, RestorePlanner, StateCheck, StateMachine } from "./consensus.ts";
import type { ByteSource } from "../lib/bytes/byte-stream.ts";
import { inPlace, type EncodedChunks } from "../lib/bytes/sized-chunks.ts";

/**
 * Completes and checks a state whose chunks have all arrived. Rejects with `DecodeError`, `MemoryLimitError`, or the
 * error of an argument. `requireWanted` is called at each step. Encoding the result may throw `MemoryLimitError` too,
 * since a store may keep it in memory.
 */
export type CompleteState = (check?: StateCheck, requireWanted?: () => void) => Promise<LoadedState>;

/** Runs at the sender's pace, so the caller must hold no lock. Rejects with `MemoryLimitError`, or as `chunks` does. */
export async function readUserState(
  { clock, machine }: { readonly clock: Clock; readonly machine: StateMachine },
  chunks: ByteSource,
): Promise<CompleteState> {
  const memory = new MemoryGuard(clock);
  const requireRoom = (): void => memory.requireRoom();

  const loader = machine.load();
  for await (const chunk of chunks) {
    memory.recordBytes(chunk.length);
    await clock.slicer.run(interruptible(loader.write(chunk), requireRoom));
    await clock.slicer.checkpoint();
  }

  return async (check, requireWanted = () => undefined) => {
    const work = interruptible(loader.end(check), requireRoom);
    const { install, encode } = await clock.slicer.run(interruptible(work, requireWanted));
    return { install, encode: () => withGuard(encode(), memory) };
  };
}

export function plannerOf(given: number | RestorePlanner): RestorePlanner {
  return typeof given === "number" ? { lastIndex: () => given, revise: () => false } : given;
}

function withGuard(encoded: EncodedChunks, memory: MemoryGuard): EncodedChunks {
  function* guard(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
    for (const chunk of chunks) {
      memory.requireRoom();
      yield chunk;
    }
  }
  return { [Symbol.iterator]: () => guard(encoded), inPlace: () => guard(inPlace(encoded)) };
}
