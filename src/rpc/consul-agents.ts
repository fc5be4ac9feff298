/**
 * Withholds config entries and intentions from a Consul agent, if it would drop one of their restrictions. Its proxies
 * then get no configuration, instead of one that admits too much.
 */
import { quoteGo } from "../lib/go/quote.ts";
import { configEntryGet, configEntryList, configEntryListAll } from "../wire/rpc/config-entry-methods.ts";
import { intentionMatch } from "../wire/rpc/intention-methods.ts";
import { RpcError, type Rpc, type RpcMethod } from "../wire/rpc/method.ts";
import type { BoundAPIGateway } from "../wire/structs/config/api-gateway.ts";
import { nameOfEntry, type ConfigEntry } from "../wire/structs/config/entry.ts";
import { restrictionOf, restrictionOfPermissions } from "../wire/structs/config/restrictions.ts";

type Query = typeof configEntryGet.request.zero;

/** Calls a method that `carriesRestrictions`. Rejects with `RpcError` if the reply has one. */
export async function callForConsulAgent(
  rpc: Rpc,
  { method, request }: { readonly method: RpcMethod<unknown, unknown>; readonly request: unknown },
  signal: AbortSignal,
): Promise<unknown> {
  const reply = await rpc.call(method, request, signal);
  if (method.name === intentionMatch.name) {
    const intentions = ((reply as typeof intentionMatch.reply.zero).Matches ?? []).flat();
    for (const one of intentions.filter((intention) => intention !== null)) {
      refuse(restrictionOfPermissions(one.Permissions ?? []), "service-intentions", one.DestinationName);
    }
  } else if (method.name === configEntryListAll.name) {
    refuseEntries((reply as typeof configEntryListAll.reply.zero).Entries ?? []);
  } else if (method.name === configEntryGet.name) {
    const { Entry } = reply as typeof configEntryGet.reply.zero;
    if (Entry?.Kind === "bound-api-gateway") refuseEntries(await routesOf(rpc, Entry, request as Query));
    else if (Entry !== null) refuseEntries([Entry]);
  }
  return reply;
}

/** A gateway must not start without one of its routes: a broader rule would serve that route's requests. */
async function routesOf(rpc: Rpc, gateway: BoundAPIGateway, query: Query): Promise<readonly ConfigEntry[]> {
  const bound = (gateway.Listeners ?? []).flatMap(({ Routes }) => Routes ?? []);
  const lists = [...new Set(bound.map(({ Kind }) => Kind))].map((Kind) =>
    rpc.call(configEntryList, { ...query, Kind, Name: "", MinQueryIndex: 0 }),
  );
  const keys = new Set(bound.map(({ Kind, Name }) => `${Kind}/${Name}`.toLowerCase()));
  return (await Promise.all(lists))
    .flatMap(({ Entries }) => Entries ?? [])
    .filter((route) => keys.has(`${route.Kind}/${nameOfEntry(route)}`.toLowerCase()));
}

function refuseEntries(entries: readonly ConfigEntry[]): void {
  for (const entry of entries) refuse(restrictionOf(entry), entry.Kind, nameOfEntry(entry));
}

function refuse(restriction: string | undefined, kind: string, name: string): void {
  if (restriction === undefined) return;
  throw new RpcError(
    `${kind} ${quoteGo(name)} uses ${restriction}, which this agent would ignore. Replace the agent with a current Proconsul`,
  );
}
