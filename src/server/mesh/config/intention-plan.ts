/**
 * Authorizes and validates an `Intention.Apply` request, and converts it to a mutation of the destination's entry.
 *
 * All operations take the same steps, and a table holds their differences. Source of the rules, the messages and their
 * precedence: Consul's intention_endpoint.go.
 */
import { isStrangerWithout, type Authorizer } from "../../../acl/authorizer.ts";
import { permits } from "../../../acl/declared-checks.ts";
import { foldNamespace } from "../../../domain/namespaces.ts";
import { splitQualified } from "../../../domain/qualified-name.ts";
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { firstViolation, type Rule } from "../../../lib/rules.ts";
import { destinationOf, sourceName } from "../../../mesh/intentions/of-entry.ts";
import { readConfigEntry } from "../../../state/mesh/config-entries.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { intentionWrite } from "../../../wire/acl/row-checks.ts";
import { PermissionDeniedError, RpcError } from "../../../wire/rpc/method.ts";
import { exactOfMs } from "../../../wire/schema/time.ts";
import { SourceIntention } from "../../../wire/structs/config/intentions.ts";
import { legacyProblems } from "../../../wire/structs/config/rules/legacy-intention-rules.ts";
import type { Intention, IntentionMutation } from "../../../wire/structs/intention.ts";
import type { ScopedContext, ServerContext } from "../../context.ts";
import { intentionById } from "./intention-reads.ts";

/** A mutation of the destination's config entry. */
export interface Change {
  readonly op: string;
  readonly mutation: IntentionMutation;
}

interface Subject {
  readonly scope: Scope;
  readonly given: Intention;
  /** The intention that the request addresses by ID. */
  readonly stored: Intention | undefined;
}

interface Operation {
  /** Use of the request's ID. `ignored` leaves it to the rules, which run only for an authorized caller. */
  readonly id: "required" | "optional" | "forbidden" | "ignored";
  /** Format of the written source. A legacy one has an ID, timestamps and its own metadata, but no permissions. */
  readonly writes: "legacy" | "entry" | "nothing";
  readonly rules: readonly Rule<Subject>[];
}

const hasNoId: Rule<Subject> = ({ given }) =>
  given.ID !== "" && "ID must be empty when creating a new intention";

const keepsDestination: Rule<Subject> = ({ given, stored = given }) =>
  destinationOf(stored) !== destinationOf(given) &&
  "Cannot modify Destination partition/namespace/name for an intention once it exists.";

const fitsLegacyFormat: Rule<Subject> = ({ given }) => {
  const [problem] = legacyProblems({ ...given, SourceType: legacyType(given) });
  return problem;
};

/** Meta belongs to the config entry; a client may only send it back unchanged. */
const keepsEntryMeta: Rule<Subject> = ({ scope, given }) => {
  const sent = Object.entries(given.Meta ?? {});
  if (sent.length === 0) return undefined;
  const entry = readConfigEntry(scope, { kind: "service-intentions", name: destinationOf(given) });
  if (entry === undefined) return "Meta must not be specified";

  const meta = entry.Meta ?? {};
  const differs =
    sent.length !== Object.keys(meta).length || sent.some(([key, value]) => meta[key] !== value);
  return differs && "Meta must not be specified, or should be unchanged during an update.";
};

const operations: ReadonlyMap<string, Operation> = new Map<string, Operation>([
  ["create", { id: "ignored", writes: "legacy", rules: [hasNoId, fitsLegacyFormat] }],
  ["update", { id: "required", writes: "legacy", rules: [keepsDestination, fitsLegacyFormat] }],
  ["upsert", { id: "forbidden", writes: "entry", rules: [keepsEntryMeta] }],
  ["delete", { id: "optional", writes: "nothing", rules: [] }],
]);

/** Throws `RpcError` or `PermissionDeniedError`. */
export function* planChange(
  { server, scope }: ScopedContext,
  authorizer: Authorizer,
  { op, given }: { readonly op: string; readonly given: Intention },
): SlicedWork<Change> {
  const operation = operations.get(op);
  if (operation === undefined) throw new RpcError(`Invalid Intention operation: ${op}`);
  const { id, writes, rules } = operation;
  if (id === "forbidden" && given.ID !== "") throw new RpcError("ID must not be specified");

  const isById = id === "required" || (id === "optional" && given.ID !== "");
  const stored = isById ? yield* intentionById(scope, given.ID) : undefined;
  if (isById && (stored === undefined || isHidden(authorizer, stored))) {
    throw new RpcError(
      `Cannot ${writes === "nothing" ? "delete" : "modify"} non-existent intention: '${given.ID}'`,
    );
  }

  // The permission concerns the destination, not the source.
  const target = stored ?? given;
  const destination = destinationOf(target);
  if (destination === "" || !permits(authorizer, intentionWrite, destination)) {
    throw new PermissionDeniedError();
  }

  const violation = firstViolation(rules, { scope, given, stored });
  if (violation !== undefined) throw new RpcError(violation);

  const mutation = {
    ID: stored?.ID ?? "",
    Destination: splitQualified(destination),
    // An update may rename the source.
    Source: splitQualified(sourceName(writes === "nothing" ? target : given)),
    Value: writes === "nothing" ? null : buildSource(server, writes, { given, stored }),
  };
  return { op, mutation };
}

/** IDs are unique in the cluster, so the lookup also finds the intentions of namespaces that the caller cannot read. */
function isHidden(authorizer: Authorizer, { DestinationNS }: Intention): boolean {
  return (
    DestinationNS !== "*" && isStrangerWithout(authorizer.in(foldNamespace(DestinationNS)), "intention:write")
  );
}

function legacyType({ SourceType }: Intention): string {
  return SourceType || "consul";
}

function buildSource(
  server: ServerContext,
  format: "legacy" | "entry",
  { given, stored }: Omit<Subject, "scope">,
): SourceIntention {
  const { SourceName: Name, SourceNS, Action, Description } = given;
  // A source would not inherit the wildcard when its entry is read and written back.
  const Namespace = SourceNS === given.DestinationNS && SourceNS !== "*" ? "" : SourceNS;
  const common = { Name, Namespace, Action, Description };
  if (format === "entry") {
    return SourceIntention.make({ ...common, Type: given.SourceType, Permissions: given.Permissions });
  }

  const nowNs = exactOfMs(server.clock.wallMs());
  return SourceIntention.make({
    ...common,
    Type: legacyType(given),
    LegacyID: stored?.ID ?? server.uuid(),
    LegacyMeta: given.Meta,
    LegacyCreateTime: nowNs,
    LegacyUpdateTime: nowNs,
  });
}
