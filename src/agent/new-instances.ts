/**
 * Keeps a new instance out of the catalog while the token of one of its checks is refused, since it would look healthy
 * without that check (A16).
 *
 * One write carries one token, and would create the instance before the servers have seen the others. So the agent
 * resolves those itself. It removes nothing: if ACLs hide a listed instance from the agent, that instance only misses
 * the updates of its definition.
 */
import type { Access } from "../acl/access.ts";
import { requirePermission } from "../acl/authorizer.ts";
import { localOwnerId } from "../domain/local-ids.ts";
import { PermissionDeniedError } from "../wire/rpc/method.ts";
import type { CheckRow, LocalState } from "./registry/local-state.ts";
import { checkTokens, registrationToken, type OwnTokens } from "./registry/registration-token.ts";
import { catchDenied, tryTokens, type Denial } from "./sync-attempts.ts";

export interface NewInstancesDeps {
  readonly state: LocalState;
  readonly tokens: OwnTokens;
  /** Absent while ACLs are disabled. */
  readonly access?: Pick<Access, "authorizer"> | undefined;
}

export type Clearance =
  /** The service's write carries the checks with these IDs, whatever their tokens. */
  | { readonly kind: "cleared"; readonly checks: ReadonlySet<string> }
  | { readonly kind: "withheld"; readonly denial: PermissionDeniedError };

export class NewInstances {
  readonly #deps: NewInstancesDeps;
  /** IDs of the services that the last comparison found in the catalog, or that were written since. */
  #listed = new Set<string>();

  constructor(deps: NewInstancesDeps) {
    this.#deps = deps;
  }

  compared(serviceIds: Iterable<string>): void {
    this.#listed = new Set(serviceIds);
  }

  written(serviceId: string): void {
    this.#listed.add(serviceId);
  }

  removed(serviceId: string): void {
    this.#listed.delete(serviceId);
  }

  /** Makes the refused instance of a changed check pending again, since the change may have repaired it. */
  reconsider({ value }: CheckRow): void {
    const serviceId = value === undefined ? "" : localOwnerId(value);
    const row = this.#listed.has(serviceId) ? undefined : this.#deps.state.services.get(serviceId);
    if (row?.syncError !== undefined) row.inSync = false;
  }

  /** Returns `undefined` for a listed instance, and while ACLs are disabled. */
  clearanceOf(serviceId: string): Promise<Clearance> | undefined {
    const { state, access } = this.#deps;
    const row = this.#listed.has(serviceId) ? undefined : state.services.get(serviceId);
    if (access === undefined || row?.value === undefined || row.deleted) return undefined;

    const { Namespace = "", Service } = row.value;
    return this.#clear(serviceId, registrationToken(row, this.#deps.tokens), (secret) =>
      catchDenied(async () => {
        requirePermission((await access.authorizer(secret)).in(Namespace), "service:write", Service);
      }),
    );
  }

  async #clear(
    serviceId: string,
    serviceToken: string,
    denialOf: (token: string) => Promise<Denial>,
  ): Promise<Clearance> {
    const checks = this.#deps.state
      .checkRowsOf(serviceId)
      .filter(([, row]) => !row.deleted)
      .map(([id, row]) => ({ id, hasMoved: row.hasMoved, tokens: checkTokens(this.#deps, id, row) }));

    // The servers judge a single token themselves.
    const isMixed = checks.some(({ tokens: { first } }) => first !== serviceToken);
    for (const { id, tokens } of isMixed ? checks : []) {
      const denial = await tryTokens(tokens, denialOf);
      if (denial === undefined) continue;
      const text = `${denial.message} (the instance waits for its check ${JSON.stringify(id)})`;
      return { kind: "withheld", denial: PermissionDeniedError.relayed(text) };
    }

    // The service's token may lack the permission to take a check from another service.
    return {
      kind: "cleared",
      checks: new Set(checks.filter(({ hasMoved }) => !hasMoved).map(({ id }) => id)),
    };
  }
}
