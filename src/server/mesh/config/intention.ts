/** The `Intention.*` endpoints. Source: Consul's intention_endpoint.go. */
import * as codes from "../../../domain/errors/codes.ts";
import { allowsUnmatched } from "../../../acl/access.ts";
import { type Authorizer, isStranger } from "../../../acl/authorizer.ts";
import { foldNamespace } from "../../../domain/namespaces.ts";
import { joinName, qualify, spelledNamespace } from "../../../domain/qualified-name.ts";
import { configEntriesIndex, ownEntriesIndex } from "../../../state/mesh/config-entries.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { decide } from "../../../mesh/intentions/decide.ts";
import { anyService, destinationOf, sourceName } from "../../../mesh/intentions/of-entry.ts";
import * as methods from "../../../wire/rpc/intention-methods.ts";
import { PermissionDeniedError, RpcError } from "../../../wire/rpc/method.ts";
import { asMultiError } from "../../../wire/structs/config/rules/problems.ts";
import {
  Intention,
  type IntentionQueryExact,
  type IntentionQueryRequest,
} from "../../../wire/structs/intention.ts";
import { blockingRead, type ReadResult } from "../../blocking.ts";
import {
  allIntentions,
  intentionById,
  intentionsTo,
  matchIndex,
  matchIntentions,
  ownIntentions,
  withNamespaces,
} from "./intention-reads.ts";
import { hasLegacyIntentions } from "./legacy-intentions.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../../context.ts";
import { servicesOfGateway, tenantGatewayIndex } from "../gateway-services.ts";
import { AclFilter } from "../../acl-filter.ts";
import { withStableIndex, stableAcrossNamespaces } from "../../steady-read.ts";
import { rowFilter } from "../../endpoints/filter.ts";
import { intentionApply } from "./intention-apply.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { must } from "../../../lib/assert.ts";
import { enforce, permits } from "../../../acl/declared-checks.ts";
import { intentionRead, qualifiedServiceRead } from "../../../wire/acl/row-checks.ts";

function requireMesh({ authority }: ServerContext): void {
  if (authority === undefined) throw new RpcError(codes.connectOff.text);
}

/** Read permission on the destination is enough, and so is that on a source in the same namespace. */
function mayRead(authorizer: Authorizer, intention: Intention): boolean {
  const isLocal = intention.SourcePeer === "" && intention.SourceNS === intention.DestinationNS;
  return (
    (isLocal && permits(authorizer, intentionRead, sourceName(intention))) ||
    permits(authorizer, intentionRead, destinationOf(intention))
  );
}

/** Drops the intentions of namespaces that the token is a stranger to, so that they do not count as filtered. */
function withoutForeign(authorizer: Authorizer, all: readonly Intention[]): readonly Intention[] {
  if (authorizer.isUnlimited) return all;
  return all.filter(
    (one) => !isStranger(authorizer, foldNamespace(one.DestinationNS)) || mayRead(authorizer, one),
  );
}

/** Throws `RpcError` for an invalid query. */
function find({ IntentionID: id, Exact }: IntentionQueryRequest, scope: Scope): Intention | undefined {
  if (Exact !== null && id === "") return findExact(scope, Exact);
  return id === "" ? undefined : intentionById(scope, id);
}

function findExact(scope: Scope, given: IntentionQueryExact): Intention | undefined {
  const exact = withNamespaces(given, scope);
  const { SourceName, SourcePeer, DestinationName } = exact;
  const names = { SourceName, DestinationName };
  const missing = Object.entries(names).flatMap(([field, name]) =>
    name === "" ? [`${field} is missing`] : [],
  );
  for (const problem of asMultiError(missing)) throw new RpcError(problem);
  const stored = intentionsTo(scope, destinationOf(exact));
  return stored.find((one) => sourceName(one) === sourceName(exact) && one.SourcePeer === SourcePeer);
}

const get = endpoint({
  method: methods.intentionGet,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const named = request.Exact && Intention.make(withNamespaces(request.Exact, scope));
      // Another namespace must not learn which intentions exist.
      if (
        named &&
        foldNamespace(named.DestinationNS) !== caller.authorizer.tokenNamespace &&
        !mayRead(caller.authorizer, named)
      )
        throw new PermissionDeniedError();
      const found = find(request, scope);
      if (
        found === undefined ||
        (found.DestinationNS !== "*" && isStranger(caller.authorizer, foldNamespace(found.DestinationNS)))
      )
        throw new RpcError(codes.intentionNotFound.text);
      if (!mayRead(caller.authorizer, found)) throw new PermissionDeniedError();
      return { index: configEntriesIndex(scope), value: found };
    });
    return { Intentions: [value], DataOrigin: "", ...meta };
  },
});

const list = endpoint({
  method: methods.intentionList,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const filter = rowFilter({ server, caller }, request, Intention);
    const read = stableAcrossNamespaces(
      (scope) => ({
        index: request.AllNamespaces ? configEntriesIndex(scope) : ownEntriesIndex(scope),
        value:
          request.Legacy && !hasLegacyIntentions(scope)
            ? []
            : (request.AllNamespaces ? allIntentions : ownIntentions)(scope),
      }),
      (rows) => stateOf([rows.filter((one) => mayRead(caller.authorizer, one))]),
    );
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller);
    const Intentions = aclFilter.rows(withoutForeign(caller.authorizer, value), mayRead, { filter });
    const DataOrigin = request.Legacy || hasLegacyIntentions(caller.scope) ? "legacy" : "config";
    return { Intentions, DataOrigin, ...aclFilter.markFiltered(meta) };
  },
});

/** Fingerprints the result, so that unrelated changes do not end a blocking query. */
function stateOf(matches: readonly (readonly Intention[])[]): string {
  const rows = matches.map((found) =>
    found.map((one) => [one.SourceName, one.SourcePeer, one.DestinationName, one.ModifyIndex]),
  );
  return JSON.stringify(rows);
}

/** Each name can match thousands of intentions. */
const tenantNamesMax = 16;

const match = endpoint({
  method: methods.intentionMatch,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const { Type: side, Entries } = request.Match ?? { Type: "", Entries: null };
    if (side !== "source" && side !== "destination")
      throw new RpcError(`invalid intention match type: ${side}`);
    const names = (Entries ?? []).map(({ Name, Namespace }) =>
      qualify(Namespace || caller.scope.namespace, Name),
    );
    if (names.length > tenantNamesMax && caller.authorizer.tokenNamespace !== "")
      throw new RpcError(
        `${codes.quotaExceeded.text}: a token outside the default namespace may match ${tenantNamesMax} names at once`,
      );
    for (const name of names) if (name !== "") enforce(caller.authorizer, intentionRead, name);
    const read = withStableIndex(
      (scope) => ({
        index: matchIndex(scope.unwatched("only changed content wakes the reader"), side),
        value: names.map((name) =>
          matchIntentions(scope, { side, name }).filter(
            (one) =>
              side === "destination" ||
              (one.DestinationNS === spelledNamespace(name) && one.DestinationNS !== "*") ||
              mayRead(caller.authorizer, one),
          ),
        ),
      }),
      stateOf,
    );
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    // Destinations are found in any letter case.
    for (const one of side === "destination" ? value.flat() : [])
      if (one.DestinationName !== anyService) enforce(caller.authorizer, intentionRead, destinationOf(one));
    // Clients expect nil for no matches.
    return { Matches: value.map((found) => (found.length === 0 ? null : found)), ...meta };
  },
});

const aboutGateway = endpoint({
  method: methods.internalGatewayIntentions,
  validate: (_server, { Match }) => {
    const count = Match?.Entries?.length ?? 0;
    if (count !== 1) throw new RpcError(`Expected 1 gateway name, got ${count}`);
  },
  handle: async (server, request, caller) => {
    const gateway = must(request.Match?.Entries?.[0], "the request names one gateway");
    const read = (scope: Scope): ReadResult<readonly Intention[]> => {
      const { value: services, index } = servicesOfGateway(scope, qualify(scope.namespace, gateway.Name));
      const names = new Set(services.map(({ Service }) => joinName(Service)));
      const about = [...names].flatMap((name) => matchIntentions(scope, { side: "destination", name }));
      // Deduplicates wildcard intentions, which match every service.
      const byNames = new Map(
        about.map((one) => [JSON.stringify([one.SourcePeer, sourceName(one), destinationOf(one)]), one]),
      );
      return {
        value: [...byNames.values()],
        index: tenantGatewayIndex(scope, gateway.Name) ?? Math.max(index, configEntriesIndex(scope)),
      };
    };
    const stable = stableAcrossNamespaces(read, (rows) =>
      stateOf([rows.filter((one) => mayRead(caller.authorizer, one))]),
    );
    const { value, meta } = await blockingRead({ server, caller }, request, stable);
    const aclFilter = new AclFilter(caller);
    return {
      Intentions: aclFilter.rows(withoutForeign(caller.authorizer, value), mayRead),
      DataOrigin: "",
      ...aclFilter.markFiltered(meta),
    };
  },
});

const check = endpoint({
  method: methods.intentionCheck,
  handle: async (server, { Check }, caller) => {
    requireMesh(server);
    if (Check === null) throw new RpcError("Check must be specified on args");
    const { SourceType } = Check;
    const named = withNamespaces(Check, caller.scope);
    const destination = destinationOf(named);
    if (SourceType !== "consul") throw new RpcError(`unsupported SourceType: ${quoteGo(SourceType)}`);
    if (destination !== "") enforce(caller.authorizer, qualifiedServiceRead, destination);
    const about = matchIntentions(caller.scope, { side: "source", name: sourceName(named) });
    const to = { side: "destination", party: { name: destination } } as const;
    const isAllowedByDefault = allowsUnmatched(server.settings, server.access);
    const { isAllowed } = decide(about, to, { isAllowedByDefault, mayHavePermissions: false });
    return { Allowed: isAllowed };
  },
});

export const intentionEndpoints: readonly AnyEndpoint[] = [
  intentionApply,
  get,
  list,
  match,
  aboutGateway,
  check,
];
