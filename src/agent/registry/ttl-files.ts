/** Persists the last update of each TTL check (A7). Only logs failures: a full disk must not fail heartbeats. */
import { localCheckId } from "../../domain/local-ids.ts";
import type { Log } from "../../lib/log.ts";
import type { AgentFiles } from "../files.ts";
import { PersistedCheckState } from "./file-formats.ts";

export class TtlFiles {
  readonly #files: Pick<AgentFiles, "write" | "remove">;
  readonly #log: Log;
  /** The content of each file that may exist, by check id; `undefined` after a failure. */
  readonly #last = new Map<string, PersistedCheckState | undefined>();
  readonly #pending = new Map<string, Promise<void>>();

  constructor(files: Pick<AgentFiles, "write" | "remove">, log: Log) {
    this.#files = files;
    this.#log = log;
  }

  /** Records a file that was read at startup. */
  found(state: PersistedCheckState): void {
    this.#last.set(localCheckId(state), state);
  }

  last(checkId: string): PersistedCheckState | undefined {
    return this.#last.get(checkId);
  }

  /** Skips an identical renewal within the same second. */
  write(state: PersistedCheckState): void {
    const id = localCheckId(state);
    const last = this.#last.get(id);
    if (last?.Status === state.Status && last.Output === state.Output && last.Expires === state.Expires) {
      return;
    }
    this.#last.set(id, state);
    this.#track(id, this.#files.write("checks/state", id, PersistedCheckState.json(state)));
  }

  remove(checkId: string): void {
    if (this.#last.delete(checkId)) this.#track(checkId, this.#files.remove("checks/state", checkId));
  }

  /** Returns the pending write or removal of a check's file. The promise never rejects. */
  pending(checkId: string): Promise<void> | undefined {
    return this.#pending.get(checkId);
  }

  async flush(): Promise<void> {
    await Promise.all(this.#pending.values());
  }

  #track(checkId: string, change: Promise<void>): void {
    const end = (): void => {
      if (this.#pending.get(checkId) === pending) this.#pending.delete(checkId);
    };
    const pending: Promise<void> = change.then(end, (error: unknown) => {
      if (this.#pending.get(checkId) === pending) this.#last.set(checkId, undefined);
      end();
      this.#log.error("failed persisting check state", { check: checkId, error: String(error) });
    });
    this.#pending.set(checkId, pending);
  }
}
