/**
 * Numbers the catalog updates of anti-entropy, so that the leader refuses an abandoned one that arrives late (A11).
 *
 * The number rises after each failed update, since only such an update can still be on its way. Concurrent updates
 * share a number, and may commit in any order. The data directory counts the agent's runs, which orders the updates
 * across a restart.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Rpc, RpcMethod, UpdateSequence } from "../wire/rpc/method.ts";
import type { PrivateFile } from "./files.ts";

/** The sender ID and the run. */
const fileFormat = /^([0-9a-f-]{36}) (\d{1,15})$/u;

export interface UpdateSequencerDeps {
  readonly rpc: Rpc;
  readonly log: Log;
  /** Must be unpredictable: whoever knows the sender ID can get this agent's updates refused once. */
  readonly uuid: () => string;
  /** Absent without a data directory. */
  readonly file?: PrivateFile | undefined;
  /** Tests whether all servers know sequence numbers. An older one would log them as an unknown field. */
  isSupported(): boolean;
}

export class UpdateSequencer implements Rpc {
  readonly #deps: UpdateSequencerDeps;
  #current: UpdateSequence;

  private constructor(deps: UpdateSequencerDeps, first: UpdateSequence) {
    this.#deps = deps;
    this.#current = first;
  }

  /** Begins the next run, or the first run of a new sender if the file is missing or damaged. Never rejects. */
  static async open(deps: UpdateSequencerDeps): Promise<UpdateSequencer> {
    const stored = await deps.file?.read().catch(() => undefined);
    const [, Sender = deps.uuid(), run = "0"] = fileFormat.exec(stored ?? "") ?? [];
    const sequencer = new UpdateSequencer(deps, { Sender, Run: Number(run) + 1, Number: 0 });
    await sequencer.#save();
    return sequencer;
  }

  /** Sends a write. Repeats it if the leader refuses its number, since this caller has not abandoned it. */
  async call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const { rpc } = this.#deps;
    for (let isRenewed = false; ;) {
      const sequence = this.#current;
      try {
        return await rpc.call(this.#deps.isSupported() ? { ...method, sequence } : method, request);
      } catch (error) {
        if (!hasCode(error, codes.supersededUpdate)) {
          this.#current = { ...this.#current, Number: this.#current.Number + 1 };
          throw error;
        }
        if (sequence !== this.#current) continue;
        if (isRenewed) throw error;
        isRenewed = true;
        this.#renew();
      }
    }
  }

  /** Leaves the sender ID to the process that has used it with a higher number. */
  #renew(): void {
    this.#deps.log.warn(
      "The leader has seen later updates with this agent's sender ID, so the agent takes a new one. Its data directory may be a copy",
    );
    this.#current = { Sender: this.#deps.uuid(), Run: 1, Number: 0 };
    void this.#save();
  }

  /** After a failure, the next run repeats this one's number. If the leader refuses that, it takes a new sender ID. */
  async #save(): Promise<void> {
    const { file, log } = this.#deps;
    await file?.write(`${this.#current.Sender} ${this.#current.Run}`).catch((error: unknown) => {
      log.warn("failed to persist the sequence number of catalog updates", { error: messageOf(error) });
    });
  }
}
