/** Finds the stored fields and values that Consul 1.16 lacks. Scans the catalog, the ACLs and the config entries. */
import type { SlicedItems } from "../lib/async/sliced-work.ts";
import { addedBindTypes } from "../acl/login/bind.ts";
import { PreparedQuery } from "../wire/structs/prepared-query.ts";
import { preparedQueryList } from "../state/queries/prepared-queries.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "../state/acl/tables.ts";
import { readConfigEntries } from "../state/mesh/config-entries.ts";
import { quoteGo } from "../lib/go/quote.ts";
import { mirrors } from "../state/mirrors/mirrors.ts";
import { namespaces } from "../state/namespaces/table.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { additionText, findAddition, requiredLevel } from "../wire/rpc/additions.ts";
import type { Codec } from "../wire/schema/codec.ts";
import { AclAuthMethod, AclPolicy, AclRole, AclToken } from "../wire/structs/acl.ts";
import { HealthCheck } from "../wire/structs/catalog.ts";
import { AnyConfigEntry, nameOfEntry } from "../wire/structs/config/entry.ts";
import type { Scope } from "../state/store/scope.ts";
import { services, checks } from "../state/catalog/tables.ts";
import { featuresInLog, replayLevels } from "../state/cluster/log-use.ts";
import { defaultNamespace } from "../domain/namespaces.ts";
import { addedTablesInUse } from "../state/stored-tables.ts";
import { features } from "../wire/gossip/features.ts";
import { invitations } from "../state/joining/invitations.ts";

/** A stored field or value that servers below a feature level would drop. */
export interface StoredAddition {
  /** For messages, such as `role "dns" has the field TemplatedPolicies`. */
  readonly clause: string;
  /** Describes it without naming an object, such as `the field TemplatedPolicies`. */
  readonly kind: string;
  readonly level: number;
}

type RemovableAddition = StoredAddition & { readonly remedy: string };

const removeField = "Remove the newer field, or delete the object that has it.";
const removeName = 'Run "proconsul acl token update -accessor-id=ID -name=".';

function* additionsIn<T>(
  rows: Iterable<T>,
  codec: Codec<T>,
  nameOf: (row: T) => string,
): SlicedItems<RemovableAddition> {
  for (const row of rows) {
    const addition = findAddition(codec, row);
    if (addition === undefined) {
      yield undefined;
      continue;
    }
    const kind = `the ${additionText(addition)}`;
    yield { kind, clause: `${nameOf(row)} has ${kind}`, remedy: removeField, level: requiredLevel(addition) };
  }
}

/** Yields at most one addition per row. */
export function* storedAdditions(scope: Scope): Iterable<RemovableAddition> {
  for (const addition of scanAdditions(scope)) if (addition !== undefined) yield addition;
}

/** Like `storedAdditions`, with a chance to pause after each row. The scope must not change meanwhile. */
export function* scanAdditions(scope: Scope): SlicedItems<RemovableAddition> {
  for (const { Name } of namespaces.scan(scope).values()) {
    yield {
      clause: `namespace ${quoteGo(Name)} exists`,
      kind: "namespaces",
      remedy:
        Name === defaultNamespace
          ? "Reset the default namespace to its built-in definition."
          : "Delete the namespaces.",
      level: features.namespaces.level,
    };
  }

  yield* addedTablesInUse(scope);
  for (const { Name, SourceRestoredAt } of mirrors.all(scope)) {
    if (SourceRestoredAt !== 0) {
      yield {
        clause: `mirror ${quoteGo(Name)} has recorded a restore of its source`,
        kind: "the field SourceRestoredAt",
        remedy: "Run mirror update NAME, which clears it.",
        level: features.sourceRestores.level,
      };
    }
  }

  for (const { ID, Ephemeral } of invitations.all(scope)) {
    if (Ephemeral) {
      yield {
        clause: `invitation ${ID} is ephemeral`,
        kind: "ephemeral invitations",
        remedy: 'Run "proconsul cluster invite -revoke=ID".',
        level: features.ephemeralMachines.level,
      };
    }
  }

  const entries = readConfigEntries(scope, "");
  yield* additionsIn(entries, AnyConfigEntry, (entry) => `${entry.Kind} ${quoteGo(nameOfEntry(entry))}`);
  for (const { ID, BindType } of aclBindingRules.all(scope)) {
    if (addedBindTypes.has(BindType)) {
      yield {
        clause: `binding rule ${ID} has the BindType ${quoteGo(BindType)}`,
        kind: `the BindType ${quoteGo(BindType)}`,
        remedy: "Delete the binding rules of that type.",
        level: features.addedFields.level,
      };
    }
  }

  yield* additionsIn(aclAuthMethods.all(scope), AclAuthMethod, ({ Name }) => `auth method ${quoteGo(Name)}`);
  yield* additionsIn(aclPolicies.all(scope), AclPolicy, ({ Name }) => `policy ${quoteGo(Name)}`);
  yield* additionsIn(preparedQueryList(scope), PreparedQuery, ({ ID }) => `prepared query ${ID}`);
  yield* additionsIn(aclRoles.all(scope), AclRole, ({ Name }) => `role ${quoteGo(Name)}`);
  yield* additionsIn(
    services.all(scope).map(({ row }) => row),
    NodeService,
    ({ ID }) => `service ${quoteGo(ID)}`,
  );
  yield* additionsIn(checks.all(scope), HealthCheck, ({ CheckID }) => `check ${quoteGo(CheckID)}`);
  const tokens = additionsIn(aclTokens.all(scope), AclToken, ({ AccessorID }) => `token ${AccessorID}`);
  for (const one of tokens) yield one?.kind === "the field Name" ? { ...one, remedy: removeName } : one;
}

/** Yields the commands in the log, which a peer must replay. */
export function* loggedAdditions(scope: Scope): Iterable<StoredAddition> {
  for (const feature of featuresInLog(scope)) {
    if (feature === "namespace" && namespaces.scan(scope).size > 0) continue;
    const level = replayLevels[feature];
    yield { kind: `${feature} commands in the log`, clause: `the log has ${feature} commands`, level };
  }
}

export function* replicatedAdditions(scope: Scope): Iterable<StoredAddition> {
  yield* loggedAdditions(scope);
  yield* storedAdditions(scope);
}
