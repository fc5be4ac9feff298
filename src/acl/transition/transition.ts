/**
 * Finds the permissions that a holder has halfway through a change of policies and roles, and at neither end.
 *
 * A write changes a few rules. For each holder of the written row, the servers' authorizer evaluates the rules near
 * these in three states: before the transition, after it, and directly after the write.
 */
import { RotatingSearch } from "../../lib/collections/rotating-search.ts";
import { ruleAuthorizer } from "../rules/authorizer.ts";
import { findExcess, type SingleRule } from "../rules/single-rules.ts";
import type { RuleQuery } from "./grant-index.ts";
import { HolderRules } from "./holder-rules.ts";
import type { Holder } from "./holders.ts";
import { idsOf, isPolicy, linkedPolicyIds, type AclRow, type FindRow } from "./rows.ts";

/** Versions of a row are compared by identity, so each must be one object throughout. */
export interface AclChange {
  readonly before: FindRow;
  /** The last version of each row that is new or whose grants change, by ID; `undefined` if it is deleted. */
  readonly after: ReadonlyMap<string, AclRow | undefined>;
  readonly holders: Iterable<Holder>;
  /** The datacenter of the writes. */
  readonly datacenter: string;
  readonly datacenters: readonly string[];
  /** The default policies that agents may have. */
  readonly defaultPolicies: readonly ("allow" | "deny")[];
}

export interface RowWrite {
  readonly id: string;
  /** `undefined` for a deletion. */
  readonly row: AclRow | undefined;
  /** Set if another write of the row follows. */
  readonly isInterim: boolean;
}

export interface Hazard {
  /** `access`: a holder gains a permission. `lockout`: one that has to keep `acl:write` loses it. */
  readonly type: "access" | "lockout";
  readonly cause: string;
  /** The IDs of the rows whose write may remove it. */
  readonly dependencies: ReadonlySet<string>;
}

interface AffectedHolder extends Holder {
  /** The number of its rows that still await their last write. */
  pendingCount: number;
}

export class AclTransition {
  readonly #change: AclChange;
  readonly #written = new Map<string, AclRow | undefined>();
  /** By the ID of each changing row that can have holders. */
  readonly #holders: ReadonlyMap<string, RotatingSearch<AffectedHolder>>;
  readonly #rules = new HolderRules((id) => this.versionsOf(id));

  constructor(change: AclChange) {
    this.#change = change;
    this.#holders = this.#groupHolders();
  }

  /** Returns a row as the applied writes leave it. */
  row(id: string): AclRow | undefined {
    return this.#written.has(id) ? this.#written.get(id) : this.#change.before(id);
  }

  versionsOf(id: string): readonly AclRow[] {
    const versions = new Set([this.#change.before(id), this.#finalRow(id), this.row(id)]);
    return [...versions].filter((row) => row !== undefined);
  }

  /** Returns the reason why the write must not be the next one. */
  hazard(write: RowWrite): Hazard | undefined {
    const find: FindRow = (id) => (id === write.id ? write.row : this.row(id));
    let changedByFamily: ReadonlyMap<string, readonly SingleRule[]> | undefined;
    // Many holders have the same rules of a family, and need one evaluation.
    const passed = new Set<string>();

    return this.#holders.get(write.id)?.find((holder) => {
      const reachesEnd = holder.pendingCount === 1 && !write.isInterim;
      if (reachesEnd && holder.staysAdmin !== true) return undefined;

      changedByFamily ??= this.#rules.difference(this.row(write.id), write.row, find);
      for (const [family, changed] of changedByFamily) {
        const key = `${holder.staysAdmin} ${this.#rules.keyOf(holder, family)}`;
        const hazard = passed.has(key) ? undefined : this.#hazardFor(holder, { changed, find });
        if (hazard !== undefined) return hazard;
        passed.add(key);
      }
      return undefined;
    });
  }

  apply({ id, row, isInterim }: RowWrite): void {
    this.#written.set(id, row);
    if (isInterim) return;
    for (const holder of this.#holders.get(id)?.items ?? []) holder.pendingCount -= 1;
  }

  #finalRow(id: string): AclRow | undefined {
    const { before, after } = this.#change;
    return after.has(id) ? after.get(id) : before(id);
  }

  #groupHolders(): ReadonlyMap<string, RotatingSearch<AffectedHolder>> {
    const { before, after, holders } = this.#change;
    const groups = new Map<string, AffectedHolder[]>();
    for (const [id, row] of after) {
      // A new policy takes effect with the write of the role that links it.
      const isNewPolicy = before(id) === undefined && row !== undefined && isPolicy(row);
      if (!isNewPolicy) groups.set(id, []);
    }

    const cache = new Map<string, readonly string[]>();
    const changingRowsBehind = (link: string): readonly string[] =>
      cache.getOrInsertComputed(link, () =>
        [link, ...this.versionsOf(link).flatMap(linkedPolicyIds)].filter((id) => groups.has(id)),
      );
    for (const holder of holders) {
      const ids = new Set(linksOf(holder).flatMap(changingRowsBehind));
      const affected = { ...holder, pendingCount: ids.size };
      for (const id of ids) groups.get(id)?.push(affected);
    }
    return new Map(Array.from(groups, ([id, group]) => [id, new RotatingSearch(group)]));
  }

  #hazardFor(holder: Holder, { changed, find }: RuleQuery): Hazard | undefined {
    const dependencies = new Set<string>();
    const recordingFind: FindRow = (id) => {
      dependencies.add(id);
      return find(id);
    };
    const halfway = this.#rules.search(holder, { changed, find: recordingFind });
    const checksAdmin = holder.staysAdmin === true && changed[0]?.family === "acl";
    if (checksAdmin && !grantsAclWrite(halfway, this.#change.datacenter)) {
      return { type: "lockout", cause: `it would remove acl:write from ${holder.label}`, dependencies };
    }

    const excess = this.#excess(halfway, [
      this.#rules.search(holder, { changed, find: this.#change.before }),
      this.#rules.search(holder, { changed, find: (id) => this.#finalRow(id) }),
    ]);
    if (excess === undefined) return undefined;
    return { type: "access", cause: `it would give ${holder.label} ${excess}`, dependencies };
  }

  /** Describes a permission that `halfway` grants in some datacenter, and neither end. */
  #excess(halfway: readonly SingleRule[], ends: readonly (readonly SingleRule[])[]): string | undefined {
    if (ends.some((end) => end.length === halfway.length && end.every((rule, at) => rule === halfway[at]))) {
      return undefined;
    }

    const tested = [halfway, ...ends].flat();
    const isScoped = tested.some(({ datacenters }) => datacenters.length > 0);
    for (const datacenter of isScoped ? this.#change.datacenters : [this.#change.datacenter]) {
      for (const defaultPolicy of this.#change.defaultPolicies) {
        const excess = findExcess({ tested, halfway, ends, datacenter, defaultPolicy });
        if (excess !== undefined) return excess;
      }
    }
    return undefined;
  }
}

/** Returns the IDs of the policies and roles that a holder links directly. */
function linksOf({ token, defaults }: Holder): readonly string[] {
  const inherited = [...(defaults?.policies ?? []), ...(defaults?.roles ?? [])];
  return [...idsOf(token.Policies), ...idsOf(token.Roles), ...inherited.map((id) => id.toLowerCase())];
}

function grantsAclWrite(rules: readonly SingleRule[], datacenter: string): boolean {
  const policies = rules
    .filter(({ datacenters }) => datacenters.length === 0 || datacenters.includes(datacenter))
    .map(({ policy }) => policy);
  const authorizer = ruleAuthorizer({ accessor: "", policies, defaultPolicy: "deny", keyListPolicy: false });
  return authorizer.mayAnywhere("acl:write");
}
