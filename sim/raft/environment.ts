import type { Input } from "../../src/raft/core/effects.ts";
import type { Checkers } from "./checkers.ts";
import type { Network } from "./network.ts";
import type { RecoveryStep } from "./plan.ts";
import type { SimServer } from "./sim-server.ts";

/** The members of `World` that its components use. */
export interface Environment {
  readonly servers: readonly SimServer[];
  readonly checkers: Checkers;
  readonly network: Network;
  readonly interruptions: { roll(step: RecoveryStep, server: SimServer): void };
  readonly nowMs: number;
  record(server: SimServer, text: () => string): void;
  count(server: SimServer, event: string): void;
  whileUp(server: SimServer, delayMs: number, act: () => void): void;
  input(server: SimServer, input: Input): void;
  stepFirst(server: SimServer, input: Input): void;
  crash(server: SimServer): void;
  restartLater(server: SimServer, delayMs: number): void;
}
