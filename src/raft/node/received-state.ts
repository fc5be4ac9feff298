/**
 * Decodes a leader's snapshot while it is stored. A truncated, corrupt or unsupported one never becomes the latest
 * snapshot, and the current state stays intact.
 */
import { must } from "../../lib/assert.ts";
import { interruptible } from "../../lib/async/sliced-work.ts";
import type { SizedChunks } from "../../lib/bytes/sized-chunks.ts";
import type { Clock } from "../../lib/clock.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { LoadedState, StateMachine } from "../../ports/consensus.ts";

export interface ReceivedState {
  /** Passes the state through. Throws `DecodeError`, or `StorageError` if it has another size than announced. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Swaps in the state, once `chunks` has ended. */
  readonly install: () => void;
}

/** `requireWanted` throws to abandon the transfer. */
export function receiveState(
  { machine, clock }: { readonly machine: StateMachine; readonly clock: Clock },
  { chunks, sizeBytes }: SizedChunks,
  requireWanted: () => void,
): ReceivedState {
  let loaded: LoadedState | undefined;

  async function* decode(): AsyncGenerator<Uint8Array> {
    const loader = machine.load();
    let seen = 0;
    for await (const chunk of chunks) {
      seen += chunk.length;
      if (seen > sizeBytes) break;
      await clock.slicer.run(interruptible(loader.write(chunk), requireWanted));
      yield chunk;
    }

    if (seen !== sizeBytes) {
      throw new StorageError("failed", `received ${seen} bytes of a snapshot of ${sizeBytes}`);
    }
    loaded = await clock.slicer.run(interruptible(loader.end(), requireWanted));
  }

  return { chunks: decode(), install: () => must(loaded, "a stored snapshot has been read").install() };
}
