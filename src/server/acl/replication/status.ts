/** Replication status for `/v1/acl/replication`. Source: Consul's ACLReplicationStatus. */
import type { Clock } from "../../../lib/clock.ts";
import { AclReplicationStatus } from "../../../wire/structs/acl-requests.ts";

export type AclReplicationKind = "policies" | "roles" | "tokens";

const fields = {
  policies: "ReplicatedIndex",
  roles: "ReplicatedRoleIndex",
  tokens: "ReplicatedTokenIndex",
} as const satisfies Record<AclReplicationKind, keyof AclReplicationStatus>;

export class AclReplicationTracker {
  readonly #clock: Clock;
  #status = AclReplicationStatus.zero;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get status(): AclReplicationStatus {
    return this.#status;
  }

  started(SourceDatacenter: string, ReplicationType: "policies" | "tokens"): void {
    this.#status = { ...this.#status, Enabled: true, Running: true, SourceDatacenter, ReplicationType };
  }

  stopped(): void {
    this.#status = { ...this.#status, Running: false };
  }

  copied(kind: AclReplicationKind, index: number): void {
    this.#status = { ...this.#status, [fields[kind]]: index, LastSuccess: this.#nowMs() };
  }

  failed(LastErrorMessage: string): void {
    this.#status = { ...this.#status, LastErrorMessage, LastError: this.#nowMs() };
  }

  /** Rounded to seconds. */
  #nowMs(): number {
    return Math.round(this.#clock.wallMs() / 1000) * 1000;
  }
}
