/**
 * Persists service and check definitions (A3 to A5).
 *
 * Changes are written in rounds, one at a time, so concurrent calls share their syncs. A file
 * stays unsaved until a round succeeds for it.
 */
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { inRegistrationOrder } from "../../domain/registration-order.ts";
import type { AgentFiles } from "../files.ts";
import { checkKey, serviceKey } from "./keys.ts";

const retryMs = 5_000;

export interface DefinitionFilesDeps {
  readonly files: Pick<AgentFiles, "write" | "remove">;
  readonly clock: Clock;
  readonly log: Log;
}

export interface DefinitionFile {
  readonly kind: "services" | "checks";
  readonly id: string;
  /** The service of a check; "" for services and for checks of the node. */
  readonly owner: string;
}

interface Unsaved {
  readonly kind: DefinitionFile["kind"];
  readonly id: string;
  /** The file's own key. */
  readonly key: string;
  /** Commands with one of these keys depend on the file. */
  readonly keys: Set<string>;
  /** `undefined`: the file is to be removed. */
  text: string | undefined;
  /** The last round that has the file; `undefined` while it waits for a retry. */
  round: Round | undefined;
  /** Set from a failed attempt until a successful one. */
  failure: { readonly error: unknown } | undefined;
}

class Round {
  readonly texts = new Map<Unsaved, string | undefined>();
  readonly errors = new Map<Unsaved, unknown>();
  readonly ended = Promise.withResolvers<void>();
}

export class DefinitionFiles {
  readonly #deps: DefinitionFilesDeps;
  /** Keys of the files that exist once everything is saved. */
  readonly #existing = new Set<string>();
  readonly #unsaved = new Map<string, Unsaved>();
  readonly #unsavedByKey = new Map<string, Set<Unsaved>>();
  /** Files changed since the last `commit`. */
  #changed: Unsaved[] = [];
  #next = new Round();
  #running: Promise<void> | undefined;
  #retry: Disposable | undefined;
  #isClosed = false;

  constructor(deps: DefinitionFilesDeps) {
    this.#deps = deps;
  }

  /** Records a file that was read at startup. */
  found(file: DefinitionFile): void {
    this.#existing.add(keyOf(file));
  }

  write(file: DefinitionFile, text: string): void {
    this.#existing.add(keyOf(file));
    this.#change(file, text);
  }

  /** Costs nothing if there is no such file. */
  remove(file: DefinitionFile): void {
    const key = keyOf(file);
    if (this.#existing.delete(key) || this.#unsaved.has(key)) this.#change(file, undefined);
  }

  /**
   * Ends a command. Resolves when its own changes and all earlier ones under its keys are on disk; rejects with the
   * disk's error. Later commands that have the first of `keys` depend on the changes too.
   */
  async commit(keys: readonly string[]): Promise<void> {
    const [subject] = keys;
    const files = new Set(this.#changed);
    this.#changed = [];
    if (subject !== undefined) for (const file of files) this.#index(file, subject);
    for (const key of keys) for (const file of this.#unsavedByKey.get(key) ?? []) files.add(file);
    const awaited = [...files].map((file) => ({ file, round: file.round ?? this.#enqueue(file) }));
    for (const { file, round } of awaited) {
      await round.ended.promise;
      if (round.errors.has(file)) throw round.errors.get(file);
    }
  }

  /** Retries failed files once more. Resolves when all rounds have ended. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#retry?.[Symbol.dispose]();
    await this.#running;
    this.#enqueueFailed();
    await this.#running;
  }

  #change(given: DefinitionFile, text: string | undefined): void {
    const { kind, id, owner } = given;
    const key = keyOf(given);
    const file = this.#unsaved.get(key) ?? {
      kind,
      id,
      key,
      keys: new Set(),
      text,
      round: undefined,
      failure: undefined,
    };
    file.text = text;
    this.#unsaved.set(key, file);
    this.#index(file, key);
    if (owner !== "") this.#index(file, serviceKey(owner));
    this.#changed.push(file);
    this.#enqueue(file);
  }

  #index(file: Unsaved, key: string): void {
    file.keys.add(key);
    this.#unsavedByKey.set(key, (this.#unsavedByKey.get(key) ?? new Set<Unsaved>()).add(file));
  }

  #enqueue(file: Unsaved): Round {
    this.#next.texts.set(file, file.text);
    file.round = this.#next;
    this.#running ??= this.#run();
    return this.#next;
  }

  #enqueueFailed(): void {
    for (const file of this.#unsaved.values()) if (file.round === undefined) this.#enqueue(file);
  }

  async #run(): Promise<void> {
    // Lets the command end, so that all its files are in one round.
    await Promise.resolve();
    while (this.#next.texts.size > 0) {
      const round = this.#next;
      this.#next = new Round();
      for (const step of inRegistrationOrder(round.texts, ({ kind }) => kind === "checks")) {
        if (step.length > 0) await Promise.all(step.map(([file, text]) => this.#save(file, text, round)));
      }
      this.#end(round);
    }
    this.#running = undefined;
  }

  async #save(file: Unsaved, text: string | undefined, round: Round): Promise<void> {
    const { files } = this.#deps;
    try {
      const blocker = this.#failedPrerequisite(file, round);
      if (blocker !== undefined) throw blocker.error;
      await (text === undefined ? files.remove(file.kind, file.id) : files.write(file.kind, file.id, text));
      file.failure = undefined;
    } catch (error) {
      file.failure = { error };
      round.errors.set(file, error);
    }
  }

  /** Keeps the order of a round's steps across failures: a service needs its checks, a check's removal its service. */
  #failedPrerequisite(file: Unsaved, round: Round): Unsaved["failure"] {
    const isWrite = (one: Unsaved): boolean =>
      (round.texts.has(one) ? round.texts.get(one) : one.text) !== undefined;
    if (file.kind === "services" && isWrite(file)) {
      for (const check of this.#unsavedByKey.get(file.key) ?? []) {
        if (check.kind === "checks" && isWrite(check) && check.failure !== undefined) return check.failure;
      }
    } else if (file.kind === "checks" && !isWrite(file)) {
      for (const key of file.keys) {
        const service = this.#unsaved.get(key);
        if (service?.kind === "services" && service.failure !== undefined) return service.failure;
      }
    }
    return undefined;
  }

  #end(round: Round): void {
    for (const file of round.texts.keys()) {
      if (file.round !== round) continue;
      file.round = undefined;
      if (!round.errors.has(file)) this.#forget(file);
    }
    round.ended.resolve();
    if (round.errors.size === 0) return;
    const [error] = round.errors.values();
    this.#deps.log.error("failed persisting registrations", {
      files: round.errors.size,
      error: messageOf(error),
    });
    if (this.#isClosed) return;
    this.#retry ??= this.#deps.clock.after(retryMs, () => {
      this.#retry = undefined;
      this.#enqueueFailed();
    });
  }

  #forget(file: Unsaved): void {
    this.#unsaved.delete(file.key);
    for (const key of file.keys) {
      const listed = this.#unsavedByKey.get(key);
      listed?.delete(file);
      if (listed?.size === 0) this.#unsavedByKey.delete(key);
    }
  }
}

function keyOf({ kind, id }: DefinitionFile): string {
  return kind === "services" ? serviceKey(id) : checkKey(id);
}
