/** Joins a pool through a list of addresses. Source: Join in memberlist and serf, including the error messages. */
import type { Log } from "../../lib/log.ts";
import type { Net } from "../../lib/net.ts";
import type { SwimInput } from "../core/swim/effects.ts";
import { joinProblem, resolveJoinAddress, resolveProblem, type JoinTarget } from "./join-address.ts";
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
  /** An attempt ends with the reason of its failure, or with `undefined`. */
  readonly #attempts = new Pending<string | undefined>();

  constructor(deps: JoinerDeps) {
    this.#deps = deps;
  }

  /** Tries every target of every address, one at a time. Never rejects. */
  async joinAll(texts: readonly string[]): Promise<JoinTally> {
    const { net, log, portDefault } = this.#deps;
    const problems: string[] = [];
    const report = (level: "warn" | "debug", problem: string): void => {
      log[level](`memberlist: ${problem}`);
      problems.push(problem);
    };

    let joinedCount = 0;
    for (const text of texts) {
      const targets = await resolveJoinAddress(net, text, portDefault).catch((error: unknown) => {
        report("warn", resolveProblem(text, error));
        return [];
      });
      for (const target of targets) {
        const reason = await this.#attempt(target);
        if (reason === undefined) joinedCount += 1;
        else report("debug", joinProblem(target, reason));
      }
    }
    return { joinedCount, problems };
  }

  /** Ends an attempt. Ignores an unknown ID. */
  joined(joinId: number, problem: string | undefined): void {
    this.#attempts.settle(joinId, problem);
  }

  /** Fails the attempts in flight, and all later ones. */
  close(problem: string): void {
    this.#attempts.close(problem);
  }

  #attempt({ to, node }: JoinTarget): Promise<string | undefined> {
    const named = node === undefined ? {} : { node };
    return this.#attempts.open((joinId) => this.#deps.input({ kind: "join", joinId, to, ...named }));
  }
}
