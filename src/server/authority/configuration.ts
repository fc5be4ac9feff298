/** Creates, validates and compares the stored CA configuration. */
import * as codes from "../../domain/errors/codes.ts";
import type { InitialCaConfig } from "../../config/build/initial-ca-config.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { CaConfiguration } from "../../wire/structs/connect-ca.ts";
import { CaError, type CaStore } from "./ca-store.ts";

const intermediateTtl = { IntermediateCertTTL: "8760h" } as const;

/** Returns the stored CA configuration, creating it if absent. Rejects if the Raft proposal fails. */
export async function loadOrCreateConfig(
  caStore: CaStore,
  initial: InitialCaConfig,
): Promise<CaConfiguration> {
  const stored = caStore.config();
  if (stored !== undefined && stored.Config?.["IntermediateCertTTL"] !== undefined) return stored;
  const next =
    stored === undefined
      ? CaConfiguration.make({
          ClusterID: initial.clusterId ?? "",
          Provider: initial.provider,
          Config: initial.settings,
        })
      : // Older clusters lack this setting.
        { ...stored, Config: { ...stored.Config, ...intermediateTtl } };
  await caStore.setConfig({ ...next, ModifyIndex: 0 });
  return caStore.config() ?? next;
}

/** Throws `CaError` if the update changes `State` or has a stale `ModifyIndex`. */
export function checkUpdate(wanted: CaConfiguration, current: CaConfiguration): void {
  const stateOf = ({ State }: CaConfiguration): string =>
    CaConfiguration.json(CaConfiguration.make({ State }));
  const isGiven = Object.keys(wanted.State ?? {}).length > 0;
  if (isGiven && stateOf(wanted) !== stateOf(current)) throw new CaError(codes.readOnlyState.text);
  if (wanted.ModifyIndex !== 0 && wanted.ModifyIndex !== current.ModifyIndex) {
    throw new CaError("ModifyIndex did not match existing");
  }
}

/** Compares the provider and its settings. */
export function isSameConfig(a: CaConfiguration, b: CaConfiguration): boolean {
  return a.Provider === b.Provider && textOf(a.Config) === textOf(b.Config);
}

function textOf(settings: JsonObject | null): string {
  const Config = settings ?? {};
  return CaConfiguration.json(CaConfiguration.make({ Config }));
}
