/**
 * Resolves join addresses, tries each one and counts the successes.
 *
 * Source: Join in memberlist and serf, including the error messages.
 */
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, type Net } from "../../lib/net.ts";
import type { SwimInput } from "../core/swim/effects.ts";
import { resolveJoinAddress, type JoinTarget } from "./join-address.ts";
import { Pending } from "./pending.ts";

/** Result of joining through several addresses. */
export interface JoinTally {
  readonly joinedCount: number;
  /** One error message per failed address. */
  readonly problems: readonly string[];
}

export interface JoinerDeps {
  readonly net: Net;
  readonly log: Log;
  readonly portDefault: number;
  readonly input: (input: SwimInput) => void;
}

export class Joiner {
  readonly #deps: JoinerDeps;
  /** Each join resolves to an error message, or `undefined` on success. */
  readonly #pending = new Pending<string | undefined>();

  constructor(deps: JoinerDeps) {
    this.#deps = deps;
  }

  /** Tries every resolved address sequentially. Never rejects. */
  async joinAll(texts: readonly string[]): Promise<JoinTally> {
    const { net, log, portDefault } = this.#deps;
    const problems: string[] = [];
    let joinedCount = 0;
    for (const text of texts) {
      let targets: readonly JoinTarget[];
      try {
        targets = await resolveJoinAddress(net, text, portDefault);
      } catch (error) {
        problems.push(`Failed to resolve ${text}: ${messageOf(error)}`);
        log.warn(`memberlist: Failed to resolve ${text}: ${messageOf(error)}`);
        continue;
      }

      for (const target of targets) {
        const problem = await this.joinOne(target);
        if (problem === undefined) joinedCount += 1;
        else {
          const sentence = `Failed to join ${hostPort(target.to)}: ${problem}`;
          problems.push(sentence);
          log.debug(`memberlist: ${sentence}`);
        }
      }
    }

    return { joinedCount, problems };
  }

  /** Resolves to an error message, or `undefined` on success. Never rejects. */
  joinOne({ to, node }: JoinTarget): Promise<string | undefined> {
    return this.#pending.open((joinId) =>
      this.#deps.input({ kind: "join", joinId, to, ...(node === undefined ? {} : { node }) }),
    );
  }

  /** Completes a join with SWIM's outcome. */
  joined(joinId: number, problem: string | undefined): void {
    this.#pending.settle(joinId, problem);
  }

  /** Fails all pending and future joins. */
  close(problem: string): void {
    this.#pending.close(problem);
  }
}
