/** Keeps one check's status up to date. There is one runner per check, and `stop` is final. */
import type { Access } from "../../acl/access.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import type { CheckIo } from "./io.ts";
import type { LocalState } from "../registry/local-state.ts";
import type { DrainWatch } from "./drain-watch.ts";

export interface CheckRunner {
  stop(): void;
  /** Derives the status from other local checks now, without waiting for their notification. */
  refresh?(): void;
}

export interface RunnerDeps {
  readonly clock: Clock;
  readonly random: (limit: number) => number;
  readonly log: Log;
  readonly rpc: Rpc;
  readonly io: CheckIo;
  readonly state: Pick<
    LocalState,
    "check" | "checksOf" | "flushCheck" | "service" | "updateCheck" | "watchService"
  >;
  readonly datacenter: string;
  /** `undefined` if ACLs are disabled. */
  readonly access?: Access | undefined;
  readonly drains?: DrainWatch;
}
