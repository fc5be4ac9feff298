/** The last check of a simulated cluster: `operator verify` finds that its servers hold the same data. */
import { must } from "../../src/lib/assert.ts";
import { messageOf } from "../../src/lib/errors.ts";
import type { Verification } from "../../src/wire/checksums/structs.ts";
import { operatorVerify } from "../../src/wire/rpc/operator-methods.ts";
import { Violation } from "../raft/violation.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";

export class AgreementCheck {
  readonly #scheduler: Scheduler;
  readonly #host: SimHost;
  readonly #secret: string;
  #isRunning = false;
  #problem: string | undefined = "the servers were not verified";
  #result: Verification | undefined;

  /** `host` is a running agent of the cluster. */
  constructor(scheduler: Scheduler, host: SimHost, secret = "") {
    this.#scheduler = scheduler;
    this.#host = host;
    this.#secret = secret;
  }

  /** Returns the obstacle until every server was compared. Throws `Violation` for a difference. */
  problem(): string | undefined {
    // Servers of one release must agree in the optional tables too.
    for (const one of this.#result?.Servers ?? [])
      if (one.LogDiffersFrom > 0 || (one.StateDifferences ?? []).length > 0)
        throw new Violation(`verify: ${one.Name} differs from the leader: ${JSON.stringify(one)}`);
    if (this.#problem !== undefined && !this.#isRunning) {
      this.#isRunning = true;
      this.#scheduler.after(0, undefined, () => void this.#verify());
    }
    return this.#problem;
  }

  async #verify(): Promise<void> {
    try {
      const { rpc } = must(this.#host.core, "the host runs");
      this.#result = await rpc.call(operatorVerify, { Datacenter: "", Token: this.#secret });
      const { Status, Servers } = this.#result;
      const isComplete = Status === "passing" && (Servers ?? []).every((one) => one.LogEqualThrough > 0);
      this.#problem = isComplete ? undefined : `verify is incomplete: ${JSON.stringify(Servers)}`;
    } catch (error) {
      this.#problem = `verify fails: ${messageOf(error)}`;
    }
    this.#isRunning = false;
  }
}
