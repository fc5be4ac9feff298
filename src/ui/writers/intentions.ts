/**
 * Writers of intentions. They use check-and-set on the destination's config entry. Intentions with IDs use their own
 * routes after a reread, because writing their entry drops every ID, and is refused if one has metadata.
 */
import { send } from "../../client/http/api.ts";
import { numberField, textField, type JsonRecord } from "../../client/json/shape.ts";
import { deleteEntry, readEntry, writeEntry, type EntryKey } from "../../client/mesh/config-entries.ts";
import { readExactIntention, toRawIntention, type RawIntention } from "../data/sources/intention.ts";
import {
  editableFields,
  findSource,
  hasHttpRules,
  isLegacyEntry,
  withoutSource,
  withSource,
} from "../model/mesh/intention-entry.ts";
import { exactNamesOf, hasSlash } from "../model/mesh/intention-key.ts";
import { endpointsOf, renderEndpoints } from "../model/mesh/intentions.ts";
import type { Resource } from "../writes/resource.ts";
import { ifPresent, RefusedWrite, type WriteAgent, type Writer } from "../writes/writer.ts";

const entryKeyOf = ({ key }: RawIntention): EntryKey => ({
  kind: "service-intentions",
  name: key.DestinationName,
});

/** The routes of single intentions refuse the wildcard namespace. */
const scopeOf = ({ namespace }: WriteAgent): { readonly ns: string | undefined } => ({
  ns: namespace === "*" ? "default" : namespace,
});

export const intention: Resource<RawIntention> = {
  identify: (row) => ({
    name: renderEndpoints(endpointsOf(row)),
    reach: "global",
    namespace: row.key.DestinationNS === (row.pageNamespace || "default") ? "" : row.key.DestinationNS,
  }),
  render: ({ raw }) => JSON.stringify(editableFields(raw), undefined, 2),
  find: async (agent, { key, pageNamespace }) =>
    toRawIntention((await readExactIntention(agent, key)).value, pageNamespace),

  async store(agent, row, current) {
    const entry = await ifPresent(readEntry(agent, entryKeyOf(row)));
    const isStored = holds(entry, row, current) && (await storeIn(agent, entry, row));
    return isStored ? intention.find(agent, row) : undefined;
  },

  async remove(agent, current) {
    const id = textField(current.raw, "ID");
    if (id !== "") {
      await send(agent, "DELETE /v1/connect/intentions/{id}", { id, query: scopeOf(agent) });
      return true;
    }

    const entry = await readEntry(agent, entryKeyOf(current));
    if (!holds(entry, current, current)) return false;

    const rest = withoutSource(entry, current.key);
    if (rest !== undefined) {
      if (await writeEntry(agent, rest, current.ModifyIndex)) return true;
      if (!(await needsExactRoute(agent, entry, current))) return false;
    } else if (!fitsExactRoute(current)) {
      return deleteEntry(agent, entryKeyOf(current), current.ModifyIndex);
    }

    // Consul before 1.11 cannot delete an entry with check-and-set. This route spares a source that is added meanwhile.
    await send(agent, "DELETE /v1/connect/intentions/exact", {
      query: { ...exactNamesOf(current.key), ...scopeOf(agent) },
    });
    return true;
  },
};

/** Reports if the entry still has `current` for the row's source. An intention carries its entry's index. */
function holds(
  entry: JsonRecord | undefined,
  { key }: RawIntention,
  current: RawIntention | undefined,
): boolean {
  const isPresent = findSource(entry, key) !== undefined;
  return current === undefined ? !isPresent : isPresent && entry?.["ModifyIndex"] === current.ModifyIndex;
}

const fitsExactRoute = ({ key }: RawIntention): boolean => key.SourcePeer === "" && !hasSlash(key);

/**
 * Tests whether a check-and-set has failed although the entry is unchanged. It is then a replica, whose datacenter does
 * not name its primary: Consul's servers do so only with ACLs.
 */
async function needsExactRoute(agent: WriteAgent, entry: JsonRecord, row: RawIntention): Promise<boolean> {
  if (!fitsExactRoute(row)) return false;
  return (await ifPresent(readEntry(agent, entryKeyOf(row))))?.["ModifyIndex"] === entry["ModifyIndex"];
}

/** Returns false if the check-and-set failed. */
async function storeIn(
  agent: WriteAgent,
  entry: JsonRecord | undefined,
  row: RawIntention,
): Promise<boolean> {
  const { key, raw } = row;
  const fitsLegacyRoutes = key.SourcePeer === "" && raw["Permissions"] === undefined;
  if (!isLegacyEntry(entry) || !fitsLegacyRoutes) {
    if (await writeEntry(agent, withSource(entry, key, raw), numberField(entry ?? {}, "ModifyIndex"))) {
      return true;
    }
    if (entry === undefined || !(await needsExactRoute(agent, entry, row))) return false;

    await send(agent, "PUT /v1/connect/intentions/exact", {
      query: { ...exactNamesOf(key), ...scopeOf(agent) },
      json: editableFields(raw),
    });
    return true;
  }

  const source = findSource(entry, key);
  const query = scopeOf(agent);
  const json = { ...key, ...editableFields(raw), SourceType: "consul", Meta: source?.["LegacyMeta"] };
  await (source === undefined
    ? send(agent, "POST /v1/connect/intentions", { query, json })
    : send(agent, "PUT /v1/connect/intentions/{id}", { id: textField(source, "LegacyID"), query, json }));
  return true;
}

export interface ConnectionChange {
  /** Names the connection and its new action. */
  readonly wanted: RawIntention;
  /** True if the operator saw that the connection has an intention of its own. */
  readonly hadIntention: boolean;
}

/** Allows or denies a connection that the operator saw without HTTP rules. */
export const connectionAction: Writer<ConnectionChange> = {
  identify: ({ wanted }) => intention.identify(wanted),
  async write(agent, { wanted, hadIntention }) {
    const entry = await ifPresent(readEntry(agent, entryKeyOf(wanted)));
    const source = findSource(entry, wanted.key);
    if (source?.["Action"] === wanted.Action) return;

    const isNewlyDenied = !hadIntention && source?.["Action"] === "deny";
    if (isNewlyDenied || hasHttpRules(entry, wanted.key)) throw new RefusedWrite("changed");

    const raw = { ...wanted.raw, Description: source?.["Description"] };
    if (!(await storeIn(agent, entry, { ...wanted, raw }))) throw new RefusedWrite("changed");
  },
};
