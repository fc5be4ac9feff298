/**
 * Serializes changes to an agent's registrations (A1, A2 in docs/internals/registry.md).
 *
 * A command is applied synchronously, so no two interleave. It may first wait for its input, such as a token's
 * permissions. Later commands that share a key wait behind it. All others proceed, so one slow token delays nothing
 * else.
 */
import { ProconsulError } from "../../lib/errors.ts";

export interface Command<Input, Result> {
  /** Keys of the registrations that the command affects. */
  readonly keys: readonly string[];
  /** A rejection fails the command when its turn comes. */
  readonly input: Input | Promise<Input>;
  /** Validates, then changes. Must not have changed anything when it throws. */
  apply(input: Input): Result;
}

export class AgentStoppedError extends ProconsulError {
  readonly code = "agent-stopped";
  constructor() {
    super("the agent is shutting down");
  }
}

export class CommandQueue {
  /** The last waiting command of each key, as a promise that resolves after its turn. */
  readonly #tails = new Map<string, Promise<void>>();
  #barrier: Promise<void> | undefined;
  #isApplying = false;
  #isClosed = false;

  /** True if a command with a ready input would be applied immediately, whatever its keys. */
  get isIdle(): boolean {
    return this.#tails.size === 0 && this.#barrier === undefined && !this.#isApplying && !this.#isClosed;
  }

  /** Applies a command synchronously if nothing is ahead of it, else returns a promise. */
  submit<Input, Result>(command: Command<Input, Result>): Result | Promise<Result> {
    const { keys, input } = command;
    const ahead = keys.flatMap((key) => this.#tails.get(key) ?? []);
    if (this.#barrier !== undefined) ahead.push(this.#barrier);
    if (ahead.length === 0 && !this.#isApplying && !(input instanceof Promise)) {
      return this.#apply(command, input);
    }
    return this.#wait(command, ahead);
  }

  /** Applies a command before all that are submitted later, whatever their keys. */
  async submitBarrier<Input>(command: Omit<Command<Input, void>, "keys">): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#barrier = promise;
    try {
      this.#apply(command, await command.input);
    } finally {
      this.#barrier = undefined;
      resolve();
    }
  }

  /** Fails every command that has not been applied yet. */
  close(): void {
    this.#isClosed = true;
  }

  async #wait<Input, Result>(
    command: Command<Input, Result>,
    ahead: readonly Promise<void>[],
  ): Promise<Result> {
    const { keys } = command;
    const { promise: turn, resolve } = Promise.withResolvers<void>();
    for (const key of keys) this.#tails.set(key, turn);
    try {
      // Waits even if the input failed, because later commands rely on this one for their ordering.
      await Promise.allSettled([command.input, ...ahead]);
      return this.#apply(command, await command.input);
    } finally {
      for (const key of keys) if (this.#tails.get(key) === turn) this.#tails.delete(key);
      resolve();
    }
  }

  #apply<Input, Result>(command: Pick<Command<Input, Result>, "apply">, input: Input): Result {
    if (this.#isClosed) throw new AgentStoppedError();
    this.#isApplying = true;
    try {
      return command.apply(input);
    } finally {
      this.#isApplying = false;
    }
  }
}
