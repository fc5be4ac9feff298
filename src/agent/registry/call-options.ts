/** Options of the registrar's commands. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { Growth } from "./admission.ts";

/** Selects the namespace of a call's IDs. */
export interface Tenancy {
  /** Defaults to the token's. */
  readonly namespace?: string | undefined;
  /** Rejects if a namespace other than the default one has no room for a registration. */
  readonly requireQuota?: (growth: Growth) => Promise<void>;
}

/** A resolved caller. */
export interface Tenant {
  readonly authorizer: Authorizer;
  readonly namespace: string;
}

export interface ServiceOptions extends Tenancy {
  /** The caller's token. It authorizes the call and syncs the service. */
  readonly token: string;
  /** Removes the checks of the service that the definition does not name, except for maintenance mode. */
  readonly replaceExistingChecks: boolean;
}

export interface MaintenanceOptions extends Tenancy {
  readonly enable: boolean;
  readonly reason: string;
  readonly token: string;
}

export interface TtlReport extends Tenancy {
  readonly status: string;
  readonly output: string;
  readonly token: string;
}
