import type { SharedAssignments } from "./endpoints.ts";
import type { Memo } from "./memo.ts";
import type { Message } from "./proto.ts";
import type { Warn } from "./settings.ts";

/** The Envoy that receives the resources, and callbacks for reporting problems. */
export interface Receiver {
  /** Such as "1.40.2"; `undefined` if not reported. */
  readonly envoyVersion: string | undefined;
  /** Emulated Consul version. */
  readonly consulVersion: string | undefined;
  readonly warn: Warn;
  /** Returns the CA certificates of the agent's host in PEM. Envoy has no default of its own. */
  readonly systemRoots: () => string;
  /** Validates a user-influenced message against its fully qualified type. Returns the error, if any. */
  readonly findProblem: (type: string, message: Message) => string | undefined;
  /** Private to this receiver. */
  readonly memo: Memo;
  /** Shared by the receivers of one agent. */
  readonly assignments: SharedAssignments;
}
