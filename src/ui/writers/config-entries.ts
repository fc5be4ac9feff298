/** Writers of config entries. Every write is a check-and-set. */
import { numberField, textField, type JsonRecord } from "../../client/json/shape.ts";
import { deleteEntry, entryKeyOf, readEntry, writeEntry } from "../../client/mesh/config-entries.ts";
import { renderEntry } from "../model/mesh/entry-text.ts";
import type { Resource } from "../writes/resource.ts";

export const configEntry: Resource<JsonRecord> = {
  identify: (entry) => {
    const { kind, name } = entryKeyOf(entry);
    return {
      name: `${kind}/${name}`,
      // Exports are not replicated, and a secondary datacenter refuses them.
      reach: kind === "exported-services" ? "datacenter" : "global",
      namespace: textField(entry, "Namespace" in entry ? "Namespace" : "namespace"),
    };
  },
  render: renderEntry,
  find: (agent, entry) => readEntry(agent, entryKeyOf(entry)),
  store: async (agent, entry, current) => {
    const isStored = await writeEntry(
      agent,
      entry,
      current === undefined ? 0 : numberField(current, "ModifyIndex"),
    );
    return isStored ? readEntry(agent, entryKeyOf(entry)) : undefined;
  },
  remove: (agent, current) => deleteEntry(agent, entryKeyOf(current), numberField(current, "ModifyIndex")),
};
