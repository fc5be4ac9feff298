/** Leader controller that binds routes to API gateways and updates their status. */
import { namespacePart, splitQualified } from "../../domain/qualified-name.ts";
import { readConfigEntries, entriesOf } from "../../state/mesh/config-entries.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { bindRoutes, fitsRoute, bindingKinds } from "../../mesh/api-gateway/bind.ts";
import { compileChain } from "../../mesh/chain/compile.ts";
import type { Scope } from "../../state/store/scope.ts";
import { ChainError } from "../../mesh/chain/error.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import type { BoundAPIGateway } from "../../wire/structs/config/api-gateway.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { qualifiedEntry, withSplitBindings } from "../../wire/structs/config/references.ts";
import { withHash } from "../../wire/structs/config/rules/entry-rules.ts";
import { configKey } from "../../wire/structs/config/stored-entry.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { byKey } from "./config/entry-plan.ts";

export function gatewayBinding(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    settle: (scope, signal) => bind(context, scope, signal),
    failed: (error) => log.warn("failed to bind routes to API gateways", { error: messageOf(error) }),
  });
}

async function bind(
  { clock, consensus, settings }: RootContext,
  scope: Scope,
  signal: AbortSignal,
): Promise<void> {
  const written = bindingKinds.flatMap((kind) => readConfigEntries(scope, kind));
  const entries = written.map(qualifiedEntry);
  const stored = byKey(written);
  const find = entriesOf(scope.unwatched("the lists above watch all entries"));
  const problemOf = (service: string, protocol: string): string | undefined => {
    try {
      const chain = compileChain(find, { service, datacenter: "dc1", trustDomain: "consul.domain" });
      return fitsRoute(chain.Protocol, protocol)
        ? undefined
        : "route protocol does not match targeted service protocol";
    } catch (error) {
      if (error instanceof ChainError) return error.message;
      throw error;
    }
  };
  const { evaluated, bound, gone } = bindRoutes(entries, { problemOf, nowNs: exactOfMs(clock.wallMs()) });
  const steps = [
    ...evaluated.map(({ Kind, Name, Status }) => ({
      Entry: withSplitBindings({ ...stored.get(configKey(Kind, Name)), Status } as ConfigEntry),
      Op: "upsert-with-status-cas",
    })),
    ...bound.map((one) => ({ Entry: withHash(storedBinding(one)), Op: "upsert-cas" })),
    ...gone.map((one) => ({ Entry: storedBinding(one), Op: "delete-cas" })),
  ];
  for (const step of steps) {
    if (signal.aborted) return;
    await proposeConfigEntry(consensus, { Datacenter: settings.datacenter, Token: "", ...step });
  }
}

/** Converts a qualified entry for storage. Like others, it names the default namespace if it refers to another. */
function storedBinding(entry: BoundAPIGateway): ConfigEntry {
  const { Name, Namespace } = splitQualified(entry.Name);
  const routes = (entry.Listeners ?? []).flatMap(({ Routes }) => (Routes ?? []).map((one) => one.Name));
  const reachesOut = [...routes, ...Object.keys(entry.Services ?? {})].some(
    (name) => namespacePart(name) !== "",
  );
  return withSplitBindings({ ...entry, Name, Namespace: Namespace || (reachesOut ? "default" : "") });
}
