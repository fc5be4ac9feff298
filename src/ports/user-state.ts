/**
 * Decodes the state of a user's restore within the process's memory.
 *
 * Only a restore may be refused for lack of memory. A server that starts, or installs its leader's snapshot, has no
 * alternative.
 */
import { interruptible } from "../lib/async/sliced-work.ts";
import type { Clock } from "../lib/clock.ts";
import { MemoryGuard } from "../lib/scheduling/memory-guard.ts";
import type { LoadedState, StateCheck, StateMachine } from "./consensus.ts";
import type { ByteSource } from "../lib/bytes/byte-stream.ts";
import { inPlace, type EncodedChunks } from "../lib/bytes/sized-chunks.ts";

export interface UserStateHooks {
  readonly check?: StateCheck | undefined;
  /** Called at each step. Throws to abandon the work. */
  readonly requireWanted?: () => void;
}

/**
 * Rejects with `DecodeError`, `MemoryLimitError`, or the error of `chunks` or a hook. Encoding the result may throw
 * `MemoryLimitError` too, since a store may keep it in memory.
 */
export async function loadUserState(
  { clock, machine }: { readonly clock: Clock; readonly machine: StateMachine },
  chunks: ByteSource,
  { check, requireWanted }: UserStateHooks,
): Promise<LoadedState> {
  const memory = new MemoryGuard(clock);
  const requireAllowed = (): void => {
    requireWanted?.();
    memory.requireRoom();
  };

  const loader = machine.load();
  for await (const chunk of chunks) {
    memory.recordBytes(chunk.length);
    await clock.slicer.run(interruptible(loader.write(chunk), requireAllowed));
  }
  const loaded = await clock.slicer.run(interruptible(loader.end(check), requireAllowed));

  return { install: loaded.install, encode: () => withGuard(loaded.encode(), memory) };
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
