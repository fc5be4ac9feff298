/**
 * Resolves a server's tokens as its cluster knows them: from its state, or at the leader while it is diverged.
 *
 * A diverged state may have revoked tokens, or those of another cluster. Without a leader, only the diagnosis falls
 * back to it.
 */
import type { Access, AccessSettings, Urgency } from "../../acl/access.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { type Consensus, forwardingTarget } from "../../ports/consensus.ts";

export interface ClusterAccessDeps {
  readonly consensus: Pick<Consensus, "isDiverged" | "status">;
  readonly local: Access;
  /** Called once for each divergence, so that no cached token outlasts it. */
  openLeaderAccess(): Access;
}

export class ClusterAccess implements Access {
  readonly settings: AccessSettings;
  readonly meter: Access["meter"];
  readonly #deps: ClusterAccessDeps;
  #atLeader: Access | undefined;

  constructor(deps: ClusterAccessDeps) {
    this.#deps = deps;
    this.settings = deps.local.settings;
    this.meter = deps.local.meter;
  }

  authorizerNow(secret: string, urgency?: Urgency): Authorizer | undefined {
    return this.#select().authorizerNow(secret, urgency);
  }

  authorizer(secret: string): Promise<Authorizer> {
    return this.#select().authorizer(secret);
  }

  expire(namespace: string, validSecret: string): void {
    this.#select().expire?.(namespace, validSecret);
  }

  forDiagnosis(): Access | undefined {
    const { consensus, local } = this.#deps;
    return forwardingTarget(consensus.status()) === undefined ? local : undefined;
  }

  #select(): Access {
    const { consensus, local, openLeaderAccess } = this.#deps;
    this.#atLeader = consensus.isDiverged?.() === true ? (this.#atLeader ?? openLeaderAccess()) : undefined;
    return this.#atLeader ?? local;
  }
}
