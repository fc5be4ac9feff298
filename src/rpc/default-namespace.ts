/** Confines replies to the default namespace for an agent that knows no other and would mix them up. */
import { foldNamespace, namespaceOf } from "../domain/namespaces.ts";
import { quoteGo } from "../lib/go/quote.ts";
import { aclAuthMethodRead } from "../wire/rpc/acl-methods.ts";
import { configEntryGet, configEntryListAll } from "../wire/rpc/config-entry-methods.ts";
import { discoveryChainGet } from "../wire/rpc/discovery-chain-methods.ts";
import { intentionMatch } from "../wire/rpc/intention-methods.ts";
import {
  catalogServiceList,
  internalExportedServices,
  internalIntentionUpstreams,
  internalIntentionUpstreamsDestination,
  internalPeeredUpstreams,
} from "../wire/rpc/mesh-methods.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { catalogGatewayServices } from "../wire/rpc/operator-methods.ts";
import type { Codec } from "../wire/schema/codec.ts";
import { type ConfigEntry, nameOfEntry } from "../wire/structs/config/entry.ts";
import type { Intention } from "../wire/structs/intention.ts";

type Confine = readonly [name: string, confine: (reply: never) => unknown];

function confining<R>(
  { name }: { readonly name: string; readonly reply: Codec<R> },
  confine: (reply: R) => R,
): Confine {
  return [name, confine];
}

const isDefault = (row: { readonly Namespace?: string }): boolean => namespaceOf(row) === "";

function refuse(what: string): never {
  throw new RpcError(
    `${what} refers to another namespace, which this agent would ignore. Replace the agent with a current Proconsul`,
  );
}

function checked(entry: ConfigEntry): ConfigEntry {
  return entry.Namespace === "" ? entry : refuse(`${entry.Kind} ${quoteGo(nameOfEntry(entry))}`);
}

const confiners = new Map([
  confining(intentionMatch, (reply) => {
    const applies = ({ SourceNS, DestinationNS }: Intention): boolean =>
      [SourceNS, DestinationNS].every((one) => one === "*" || foldNamespace(one) === "");
    return {
      ...reply,
      Matches: reply.Matches && reply.Matches.map((found) => found && found.filter(applies)),
    };
  }),
  // An update would drop the rules, and logins would then get tokens of the default namespace.
  confining(aclAuthMethodRead, (reply) =>
    (reply.AuthMethod?.NamespaceRules ?? []).length === 0 ? reply : refuse("The auth method"),
  ),
  confining(configEntryGet, (reply) => ({ ...reply, Entry: reply.Entry && checked(reply.Entry) })),
  confining(configEntryListAll, (reply) => ({
    ...reply,
    Entries: reply.Entries.filter((one) => isDefault(one) || one.Namespace === "*").map(checked),
  })),
  confining(discoveryChainGet, (reply) =>
    Object.values(reply.Chain?.Targets ?? {}).every((target) => isDefault(target ?? {}))
      ? reply
      : refuse(`The discovery chain of ${quoteGo(reply.Chain?.ServiceName ?? "")}`),
  ),
  confining(catalogGatewayServices, (reply) => ({
    ...reply,
    Services: reply.Services && reply.Services.filter(({ Service }) => isDefault(Service)),
  })),
  confining(internalPeeredUpstreams, (reply) => ({
    ...reply,
    Services: reply.Services && reply.Services.filter(({ ServiceName }) => isDefault(ServiceName)),
  })),
  confining(internalExportedServices, (reply) => {
    const byPeer = Object.entries(reply.Services ?? {}).map(
      ([peer, names]) => [peer, (names ?? []).filter(isDefault)] as const,
    );
    return { ...reply, Services: reply.Services && Object.fromEntries(byPeer) };
  }),
  ...[catalogServiceList, internalIntentionUpstreams, internalIntentionUpstreamsDestination].map((method) =>
    confining(method, (reply) => ({
      ...reply,
      Services: reply.Services && reply.Services.filter(isDefault),
    })),
  ),
]);

/** Takes the reply of a method that `carriesRestrictions`. Throws `RpcError` if leaving a part out would misroute. */
export function confineToDefault(method: { readonly name: string }, reply: unknown): unknown {
  return confiners.get(method.name)?.(reply as never) ?? reply;
}
