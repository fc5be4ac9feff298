/** The `Intention.*` endpoints. Source: Consul's intention_endpoint.go. */
import type { RowFilter } from "../../../acl/visible.ts";
import {
  asSliced,
  forEachSliced,
  stepsPerYield,
  type SlicedWork,
  filterSliced,
  flatMapSliced,
  type MaybeSliced,
} from "../../../lib/async/sliced-work.ts";
import { sizeLimits, sizeProblem } from "../../../domain/size-limits.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { allowsUnmatched } from "../../../acl/access.ts";
import { probing, type Authorizer, isStranger } from "../../../acl/authorizer.ts";
import { foldNamespace } from "../../../domain/namespaces.ts";
import { joinName, patternsOf, qualify, spelledNamespace } from "../../../domain/qualified-name.ts";
import {
  configEntriesIndex,
  ownEntriesIndex,
  configEntries,
  legacyIntentions,
} from "../../../state/mesh/config-entries.ts";
import { freezingRead } from "../../../state/store/freezing-read.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { decide, intentionMatches } from "../../../mesh/intentions/decide.ts";
import { anyService, destinationOf, sourceName } from "../../../mesh/intentions/of-entry.ts";
import * as methods from "../../../wire/rpc/intention-methods.ts";
import { PermissionDeniedError, RpcError } from "../../../wire/rpc/method.ts";
import { asMultiError } from "../../../wire/structs/config/rules/problems.ts";
import {
  Intention,
  type IntentionQueryExact,
  type IntentionQueryRequest,
} from "../../../wire/structs/intention.ts";
import {
  blockingRead,
  type ReadResult,
  type ReadMeta,
  type ReadOptions,
  type SlicedRead,
} from "../../blocking.ts";
import {
  collectIntentions,
  collectMatchesTo,
  intentionById,
  intentionsTo,
  intentionsToAny,
  matchIndex,
  matchSearch,
  ownIntentions,
  withNamespaces,
} from "./intention-reads.ts";
import { hasLegacyIntentions } from "./legacy-intentions.ts";
import { endpoint, type AnyEndpoint, type ServerContext, type Caller } from "../../context.ts";
import { servicesOfGateway, tenantGatewayIndex } from "../gateway-services.ts";
import { AclFilter } from "../../acl-filter.ts";
import { rowFilter } from "../../endpoints/filter.ts";
import { intentionApply } from "./intention-apply.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { must } from "../../../lib/assert.ts";
import { enforce, permits } from "../../../acl/declared-checks.ts";
import { intentionRead, qualifiedServiceRead } from "../../../wire/acl/row-checks.ts";
import { withStableIndex } from "../../steady-read.ts";

function requireMesh({ authority }: ServerContext): void {
  if (authority === undefined) throw new RpcError(codes.connectOff.text);
}

/** Read permission on the destination is enough, and so is that on a source in the same namespace. */
function mayRead(authorizer: Authorizer, intention: Intention): boolean {
  const isLocal = intention.SourcePeer === "" && intention.SourceNS === intention.DestinationNS;
  return (
    (isLocal && permits(probing(authorizer), intentionRead, sourceName(intention))) ||
    permits(authorizer, intentionRead, destinationOf(intention))
  );
}

/** Drops the intentions of namespaces that the token is a stranger to, so that they do not count as filtered. */
function* withoutForeign(
  authorizer: Authorizer,
  all: readonly Intention[],
): SlicedWork<readonly Intention[]> {
  if (authorizer.isUnlimited) return all;
  return yield* filterSliced(
    all,
    (one) => !isStranger(authorizer, foldNamespace(one.DestinationNS)) || mayRead(authorizer, one),
  );
}

/** Runs a blocking query for a list. Returns the intentions that the caller may read. */
async function readVisible(
  { server, caller }: { readonly server: ServerContext; readonly caller: Caller },
  request: ReadOptions,
  {
    read,
    filter,
  }: { readonly read: SlicedRead<readonly Intention[]>; readonly filter?: RowFilter<Intention> },
): Promise<ReadMeta & { readonly Intentions: readonly Intention[] }> {
  const stable = withStableIndex(read, {
    statesOf: (rows) => flatMapSliced(rows, (one) => (mayRead(caller.authorizer, one) ? [stateOf(one)] : [])),
    // The mesh has one index for all namespaces, but they must not wake each other.
    applies: (scope) => scope.hasNamespaces,
  });
  const { value, meta } = await blockingRead({ server, caller }, request, stable);
  const aclFilter = new AclFilter(caller);
  aclFilter.pinPermissions();
  const known = withoutForeign(caller.authorizer, value);
  const Intentions = await caller.job.run(aclFilter.rows(known, { may: mayRead, filter }));
  return { Intentions, ...aclFilter.markFiltered(meta) };
}

/** Throws `RpcError` for an invalid query. */
function find(
  { IntentionID: id, Exact }: IntentionQueryRequest,
  scope: Scope,
): MaybeSliced<Intention | undefined> {
  if (Exact !== null && id === "") return findExact(scope, Exact);
  return id === "" ? undefined : intentionById(scope, id);
}

function* findExact(scope: Scope, given: IntentionQueryExact): SlicedWork<Intention | undefined> {
  const exact = withNamespaces(given, scope);
  const { SourceName, SourcePeer, DestinationName } = exact;
  const names = { SourceName, DestinationName };
  const missing = Object.entries(names).flatMap(([field, name]) =>
    name === "" ? [`${field} is missing`] : [],
  );
  for (const problem of asMultiError(missing)) throw new RpcError(problem);
  const stored = yield* asSliced(intentionsTo(scope, destinationOf(exact)));
  return stored.find((one) => sourceName(one) === sourceName(exact) && one.SourcePeer === SourcePeer);
}

const get = endpoint({
  method: methods.intentionGet,
  handle: async (server, request, caller) => {
    requireMesh(server);

    function* read(scope: Scope): SlicedWork<ReadResult<Intention>> {
      const index = configEntriesIndex(scope);
      const named = request.Exact && Intention.make(withNamespaces(request.Exact, scope));
      // Another namespace must not learn which intentions exist.
      if (
        named &&
        foldNamespace(named.DestinationNS) !== caller.authorizer.tokenNamespace &&
        !mayRead(caller.authorizer, named)
      ) {
        throw new PermissionDeniedError();
      }

      const found = yield* asSliced(find(request, scope));
      if (
        found === undefined ||
        (found.DestinationNS !== "*" && isStranger(caller.authorizer, foldNamespace(found.DestinationNS)))
      ) {
        throw new RpcError(codes.intentionNotFound.text);
      }
      if (!mayRead(caller.authorizer, found)) throw new PermissionDeniedError();
      return { index, value: found };
    }

    const { value, meta } = await blockingRead({ server, caller }, request, read);
    return { Intentions: [value], DataOrigin: "", ...meta };
  },
});

const list = endpoint({
  method: methods.intentionList,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const filter = rowFilter({ server, caller }, request, Intention);
    function* read(scope: Scope): SlicedWork<ReadResult<readonly Intention[]>> {
      const index = request.AllNamespaces ? configEntriesIndex(scope) : ownEntriesIndex(scope);
      if (request.Legacy && !hasLegacyIntentions(scope)) return { index, value: [] };
      return {
        index,
        value: yield* asSliced((request.AllNamespaces ? collectIntentions : ownIntentions)(scope)),
      };
    }
    const visible = await readVisible({ server, caller }, request, { read, filter });
    return {
      ...visible,
      DataOrigin: request.Legacy || hasLegacyIntentions(caller.scope) ? "legacy" : "config",
    };
  },
});

/** Fingerprints an intention, so that unrelated changes do not end a blocking query. */
function stateOf(one: Intention): readonly unknown[] {
  return [one.SourceName, one.SourcePeer, one.DestinationName, one.ModifyIndex];
}

function* statesOfMatches(matches: Matches): SlicedWork<readonly unknown[]> {
  const states: unknown[] = matches.map(({ length }) => length);
  for (const found of matches) yield* forEachSliced(found, (one) => states.push(stateOf(one)));
  return states;
}

type Matches = readonly (readonly Intention[])[];

/** Each name can match thousands of intentions. */
const tenantNamesMax = 16;

const match = endpoint({
  method: methods.intentionMatch,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const { Type: side, Entries } = request.Match ?? { Type: "", Entries: null };
    if (side !== "source" && side !== "destination") {
      throw new RpcError(`invalid intention match type: ${side}`);
    }

    const names = (Entries ?? []).map(({ Name, Namespace }) =>
      qualify(Namespace || caller.scope.namespace, Name),
    );
    if (names.length > tenantNamesMax && caller.authorizer.tokenNamespace !== "") {
      throw new RpcError(
        `${codes.quotaExceeded.text}: a token outside the default namespace may match ${tenantNamesMax} names at once`,
      );
    }
    for (const name of names) if (name !== "") enforce(caller.authorizer, intentionRead, name);

    const read = function* (scope: Scope): SlicedWork<ReadResult<Matches>> {
      const { authorizer } = caller;
      const index = matchIndex(scope.unwatched("only changed content wakes the reader"), side);
      const searchOf = matchSearch(scope, { side });
      const searches = names.map((name) => ({ name, search: searchOf(name) }));
      const value: (readonly Intention[])[] = [];
      let count = 0;
      for (const { name, search } of searches) {
        const isShown = (one: Intention): boolean =>
          side === "destination" ||
          (one.DestinationNS === spelledNamespace(name) && one.DestinationNS !== "*") ||
          mayRead(authorizer, one);
        const shown = yield* filterSliced(yield* search, isShown);
        value.push(shown);

        // Each name repeats the intentions with a wildcard.
        count += shown.length;
        const problem = names.length > 1 ? sizeProblem(sizeLimits.matchedIntentions, count) : undefined;
        if (problem !== undefined) throw new RpcError(problem);
      }
      return { index, value };
    };

    const stable = withStableIndex(read, { statesOf: statesOfMatches });
    const { value, meta } = await blockingRead({ server, caller }, request, stable);

    // Destinations are found in any letter case.
    for (const one of side === "destination" ? value.flat() : []) {
      if (one.DestinationName !== anyService) enforce(caller.authorizer, intentionRead, destinationOf(one));
    }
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
    function* read(scope: Scope): SlicedWork<ReadResult<readonly Intention[]>> {
      const linking = servicesOfGateway(scope, qualify(scope.namespace, gateway.Name));
      const tenantIndex = tenantGatewayIndex(scope, gateway.Name);
      const entriesIndex = configEntriesIndex(scope);

      const collecting = freezingRead(scope, [configEntries.topic, legacyIntentions.topic], function* (view) {
        const { value: services, index } = yield* asSliced(linking);
        // Wildcards match every service, and are read once. Two spellings of a service still match the same intentions.
        const seen = new Set<string>();
        const byNames = new Map<string, Intention>();
        let stepCount = 0;
        for (const { Service } of services) {
          const patterns = patternsOf(joinName(Service)).filter((one) => !seen.has(one));
          for (const one of patterns) seen.add(one);
          const about = yield* intentionsToAny(view(), patterns);
          yield* forEachSliced(about, (one) =>
            byNames.set(JSON.stringify([one.SourcePeer, sourceName(one), destinationOf(one)]), one),
          );
          stepCount += 1 + about.length;
          // Each match of legacy intentions scans them all.
          if (stepCount >= stepsPerYield || hasLegacyIntentions(view())) yield;
        }
        return { value: [...byNames.values()], index: tenantIndex ?? Math.max(index, entriesIndex) };
      });
      return yield* asSliced(collecting);
    }

    return { ...(await readVisible({ server, caller }, request, { read })), DataOrigin: "" };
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
    const search = collectMatchesTo(caller.scope, sourceName(named), destination);
    const to = { side: "destination", party: { name: destination } } as const;
    const isAllowedByDefault = allowsUnmatched(server.settings, server.access);
    function* select(): SlicedWork<readonly Intention[]> {
      return yield* filterSliced(yield* asSliced(search), (one) => intentionMatches(one, to.side, to.party));
    }
    const about = await caller.job.run(select());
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
