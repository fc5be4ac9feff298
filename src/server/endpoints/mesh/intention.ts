/** The `Intention.*` endpoints. Source: Consul's intention_endpoint.go. */
import { allowsUnmatched } from "../../../acl/access.ts";
import { requirePermission, type Authorizer } from "../../../acl/authorizer.ts";
import { configEntriesIndex, readConfigEntry } from "../../../state/mesh/config-entries.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { decide } from "../../../mesh/intentions/decide.ts";
import { anyService, intentionsOf } from "../../../mesh/intentions/of-entry.ts";
import { connectOffText } from "../../../wire/rpc/error-text.ts";
import * as methods from "../../../wire/rpc/intention-methods.ts";
import { PermissionDeniedError, RpcError } from "../../../wire/rpc/method.ts";
import { asMultiError } from "../../../wire/structs/config/rules/problems.ts";
import {
  Intention,
  type IntentionQueryExact,
  type IntentionQueryRequest,
} from "../../../wire/structs/intention.ts";
import { blockingRead } from "../../blocking.ts";
import { allIntentions, intentionById, matchIndex, matchIntentions } from "../../config/intention-reads.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "../../context.ts";
import { servicesOfGateway } from "../../mesh/gateway-services.ts";
import { AclFilter } from "../../acl-filter.ts";
import { withStableIndex } from "../../steady-read.ts";
import { rowFilter } from "../filter.ts";
import { intentionApply } from "./intention-apply.ts";
import type { Scope } from "../../../state/store/scope.ts";

function requireMesh({ authority }: ServerContext): void {
  if (authority === undefined) throw new RpcError(connectOffText);
}

/** Read permission on either the source or the destination is enough. */
function mayRead(authorizer: Authorizer, { SourceName, SourcePeer, DestinationName }: Intention): boolean {
  const isSource = SourcePeer === "" && authorizer.may("intention:read", SourceName);
  return isSource || authorizer.may("intention:read", DestinationName);
}

/** Throws `RpcError` for an invalid query. */
function find({ IntentionID: id, Exact }: IntentionQueryRequest, scope: Scope): Intention | undefined {
  if (Exact !== null && id === "") return findExact(scope, Exact);
  return id === "" ? undefined : intentionById(scope, id);
}

function findExact(
  scope: Scope,
  { SourceName, SourcePeer, DestinationName }: IntentionQueryExact,
): Intention | undefined {
  const names = { SourceName, DestinationName };
  const missing = Object.entries(names).flatMap(([field, name]) =>
    name === "" ? [`${field} is missing`] : [],
  );
  for (const problem of asMultiError(missing)) throw new RpcError(problem);
  const entry = readConfigEntry(scope, { kind: "service-intentions", name: DestinationName });
  const stored = entry === undefined ? [] : intentionsOf(entry);
  return stored.find((one) => one.SourceName === SourceName && one.SourcePeer === SourcePeer);
}

const get = endpoint({
  method: methods.intentionGet,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const found = find(request, scope);
      if (found === undefined) throw new RpcError("Intention not found");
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
    const filter = rowFilter(server, request, Intention);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: configEntriesIndex(scope),
      // All legacy intentions have been migrated to config entries.
      value: request.Legacy ? [] : allIntentions(scope),
    }));
    const aclFilter = new AclFilter(caller);
    const Intentions = aclFilter.rows(value, mayRead, { filter });
    return { Intentions, DataOrigin: request.Legacy ? "legacy" : "config", ...aclFilter.markFiltered(meta) };
  },
});

/** Fingerprints the result, so that unrelated changes do not end a blocking query. */
function stateOf(matches: readonly (readonly Intention[])[]): string {
  const rows = matches.map((found) =>
    found.map((one) => [one.SourceName, one.SourcePeer, one.DestinationName, one.ModifyIndex]),
  );
  return JSON.stringify(rows);
}

const match = endpoint({
  method: methods.intentionMatch,
  handle: async (server, request, caller) => {
    requireMesh(server);
    const { Type: side, Entries } = request.Match ?? { Type: "", Entries: null };
    if (side !== "source" && side !== "destination")
      throw new RpcError(`invalid intention match type: ${side}`);
    const names = (Entries ?? []).map(({ Name }) => Name);
    for (const name of names) if (name !== "") requirePermission(caller.authorizer, "intention:read", name);
    const read = withStableIndex(
      (scope) => ({
        index: matchIndex(scope.coveredBy(), side),
        value: names.map((name) => matchIntentions(scope, { side, name })),
      }),
      stateOf,
    );
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    // Destinations are found in any letter case.
    for (const { DestinationName: name } of side === "destination" ? value.flat() : [])
      if (name !== anyService) requirePermission(caller.authorizer, "intention:read", name);
    // Clients expect nil for no matches.
    return { Matches: value.map((found) => (found.length === 0 ? null : found)), ...meta };
  },
});

const aboutGateway = endpoint({
  method: methods.internalGatewayIntentions,
  handle: async (server, request, caller) => {
    const [gateway, ...more] = request.Match?.Entries ?? [];
    if (gateway === undefined || more.length > 0)
      throw new RpcError(`Expected 1 gateway name, got ${gateway === undefined ? 0 : more.length + 1}`);
    requirePermission(caller.authorizer, "service:read", gateway.Name);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const { value: services, index } = servicesOfGateway(scope, gateway.Name);
      const names = new Set(services.map(({ Service }) => Service.Name));
      const about = [...names].flatMap((name) => matchIntentions(scope, { side: "destination", name }));
      // Deduplicates wildcard intentions, which match every service.
      const byNames = new Map(
        about.map((one) => [JSON.stringify([one.SourcePeer, one.SourceName, one.DestinationName]), one]),
      );
      return { value: [...byNames.values()], index: Math.max(index, configEntriesIndex(scope)) };
    });
    const aclFilter = new AclFilter(caller);
    return { Intentions: aclFilter.rows(value, mayRead), DataOrigin: "", ...aclFilter.markFiltered(meta) };
  },
});

const check = endpoint({
  method: methods.intentionCheck,
  handle: async (server, { Check }, caller) => {
    requireMesh(server);
    if (Check === null) throw new RpcError("Check must be specified on args");
    const { SourceName, DestinationName, SourceType } = Check;
    if (SourceType !== "consul") throw new RpcError(`unsupported SourceType: ${quoteGo(SourceType)}`);
    if (DestinationName !== "") requirePermission(caller.authorizer, "service:read", DestinationName);
    const about = matchIntentions(caller.scope, { side: "source", name: SourceName });
    const to = { side: "destination", party: { name: DestinationName } } as const;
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
