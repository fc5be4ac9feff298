/** Creates the bootstrap config entries from the agent configuration, if missing. */
import { readConfigEntry } from "../../../state/mesh/config-entries.ts";
import type { Log } from "../../../lib/log.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { qualifiedNameOf } from "../../../wire/structs/config/references.ts";
import { refuseIfConsulPanics } from "./mixed-cluster.ts";
import type { RootContext } from "../../context.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { changeStamp } from "../../change-stamp.ts";

/** `entries` must be normalized. No-op outside the primary datacenter. Rejects if a Raft proposal fails. */
export async function writeBootstrapEntries(
  server: RootContext,
  entries: readonly ConfigEntry[],
  log: Log,
): Promise<void> {
  const { store, consensus, primary, authority, settings } = server;
  if (primary !== undefined) return;

  for (const given of entries) {
    const entry = { ...given, ModifyIndex: 0 };
    const name = qualifiedNameOf(entry);
    if (readConfigEntry(store, { kind: entry.Kind, name }) !== undefined) continue;

    const request = { Datacenter: settings.datacenter, Entry: entry, Op: "upsert-cas", Token: "" };
    try {
      if (entry.Kind === "service-intentions" && authority === undefined) {
        throw new RpcError("intentions require the service mesh to be enabled");
      }
      refuseIfConsulPanics({ server, scope: store }, entry);
      if (await proposeConfigEntry(consensus, { ...request, Stamp: changeStamp(server) })) {
        log.info("wrote config entry", { kind: entry.Kind, name });
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      log.error("failed to write config entry", { kind: entry.Kind, name, error: error.message });
    }
  }
}
