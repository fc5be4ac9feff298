import { ProconsulError } from "../lib/errors.ts";
import { renderMultiError } from "../lib/go/multi-error.ts";
import { withoutUrlSecrets } from "../lib/text/secret-text.ts";

/** An invalid configuration. The message lists all errors, worded as in Consul. */
export class ConfigError extends ProconsulError {
  readonly code = "config";
  /** A remedy for the command line of `agent`. */
  readonly advice: string | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly advice?: string | undefined }) {
    super(withoutUrlSecrets(message), options);
    this.advice = options?.advice;
  }
}

/**
 * Collects errors and warnings while a configuration loads.
 *
 * Consul stops at most errors and prints just that message. It collects a few kinds and prints them as a list. This
 * class collects all errors: a single one is printed as Consul would print it, several as a list.
 */
export class Problems {
  readonly #problems = new Set<string>();
  readonly #warnings: string[] = [];
  #listed = false;
  #advice: string | undefined;

  /** Records an error that Consul prints on its own. */
  stop(problem: string, advice?: string): void {
    this.#advice ??= advice;
    this.#problems.add(problem);
  }

  /** Records an error that Consul prints in a list, even if it is the only one. */
  add(problem: string): void {
    this.#listed = true;
    this.#problems.add(problem);
  }

  warn(warning: string): void {
    this.#warnings.push(withoutUrlSecrets(warning));
  }

  get count(): number {
    return this.#problems.size;
  }

  /** In the order in which they were found. */
  get warnings(): readonly string[] {
    return this.#warnings;
  }

  /** Throws `ConfigError` with all errors recorded so far, if there are any. */
  throwIfAny(): void {
    const [first, ...others] = this.#problems;
    if (first === undefined) return;
    const alone = others.length === 0 && !this.#listed;
    throw new ConfigError(alone ? first : renderMultiError([first, ...others]), { advice: this.#advice });
  }
}
