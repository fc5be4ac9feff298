/** Reads a site's keys, config entries and policies item by item, without IDs, indexes and computed fields. */
import * as wireKv from "../../wire/kv/structs.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { recordsRoot } from "../../domain/rollouts.ts";
import { forEachConcurrent } from "../../lib/async/for-each-concurrent.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { listAt, textAt } from "../../lib/text/json-path.ts";
import { configKinds } from "../../wire/structs/config/entry.ts";
import { aclList, aclPolicies } from "../acl/store.ts";
import { StatusError } from "../http/errors.ts";
import { readAll, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { mayBeFiltered, read, readExact } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { forEachArrayItem } from "../json/array-items.ts";
import { pickOf } from "../json/derive.ts";
import { anyObject, bigInteger, listOf } from "../json/reader.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { fetchList, kvKeys, requestKey } from "../kv/kv.ts";
import { entryKeyOf } from "../mesh/config-entries.ts";
import { without, withoutDerived } from "../snapshot/fields.ts";
import { recordName } from "./rollout/record.ts";

export const policyKind = "acl-policy";
/** Kinds that users write. The leader derives `bound-api-gateway`. */
export const entryKinds: readonly string[] = configKinds.filter((kind) => kind !== "bound-api-gateway");

export interface ContentSelection {
  /** Key prefix; `undefined` selects no keys. */
  readonly prefix: string | undefined;
  /** Prefixes of the keys to skip. */
  readonly exclude: readonly string[];
  /** Any of `entryKinds` and `policyKind`. */
  readonly kinds: readonly string[];
}

/** An item in the shape of `snapshot diff`. A key has the kind `kv`, and its `Value` is in Base64. */
export interface ContentItem {
  readonly kind: string;
  readonly key: string;
  readonly fields: JsonRecord;
}

/** The token may not see all items, so the site is neither equal to another nor different. */
export class HiddenContentError extends ProconsulError {
  readonly code = "client-hidden-content";

  constructor(client: HttpClient, items: string) {
    super(
      client.isAnonymous
        ? `ACLs may hide ${items} from a request without a token`
        : `ACLs hide some ${items} from the token`,
    );
  }
}

interface Visit {
  readonly client: HttpClient;
  readonly options: ReadOptions;
  readonly visit: (item: ContentItem) => void;
}

/** Visits the items in no particular order. Rejects with a `ProconsulError`, also if ACLs hide any. */
export async function visitContent(
  { prefix, exclude, kinds }: ContentSelection,
  visiting: Visit,
): Promise<void> {
  if (prefix !== undefined) await visitKeys(prefix, exclude, visiting);
  for (const kind of new Set(kinds)) {
    await (kind === policyKind ? visitPolicies(visiting) : visitEntries(kind, visiting));
  }
}

const toKeyContent = pickOf(wireKv.DirEntry, { Key: true, Value: true, Flags: bigInteger });

/** Skips the records of roll-outs, which differ between any two sites. */
async function visitKeys(prefix: string, exclude: readonly string[], visiting: Visit): Promise<void> {
  if (prefix.startsWith(recordsRoot)) return;
  const { client, options, visit } = visiting;
  const skipped = [recordsRoot, ...exclude];
  for (const [start, isTree] of await planReads(prefix, visiting)) {
    const reply = await requestKey(client, start, { ...options, query: isTree ? { recurse: "" } : {} });
    if (reply.status === 404) await readAll(reply.body);
    else {
      await forEachArrayItem(reply.body, (item) => {
        const { Key: key, ...fields } = toKeyContent(item);
        if (!skipped.some((one) => key.startsWith(one))) visit({ kind: "kv", key, fields });
      });
    }
    if (mayBeFiltered(client, reply)) throw new HiddenContentError(client, "keys");
  }
}

/**
 * Maps each prefix to read to `true`, and each single key to `false`. One request is one state of the site, so
 * there are several only if that one would download the earlier values of a roll-out.
 */
async function planReads(prefix: string, { client, options }: Visit): Promise<ReadonlyMap<string, boolean>> {
  const whole = new Map([[prefix, true]]);
  if (!recordsRoot.startsWith(prefix)) return whole;
  const records = await kvKeys(client, recordsRoot, options).catch((error: unknown) => {
    if (error instanceof StatusError && error.status === 403) return [];
    throw error;
  });
  if (!records.some((key) => key.includes(`/${recordName}-`))) return whole;
  const top = await fetchList(client, prefix, { ...options, query: { keys: "", separator: "/" } });
  if (top.isFiltered) throw new HiddenContentError(client, "keys");
  const reads = new Map<string, boolean>();
  for (const name of top.found.map(String).filter((one) => one !== recordsRoot)) {
    // The shortest prefix of the name that leaves out the records.
    const characters = Array.from(name);
    const at = characters.findIndex((character, index) => character !== recordsRoot[index]);
    reads.set(at < 0 ? name : characters.slice(0, at + 1).join(""), at >= 0);
  }
  // A URL's path cannot name these prefixes.
  return reads.has(".") || reads.has("/") ? whole : reads;
}

/** Returns the entries of a kind as the API has them. Rejects with a `ProconsulError`, also if ACLs hide any. */
export async function readEntries(
  client: HttpClient,
  kind: string,
  options: ReadOptions,
): Promise<readonly JsonRecord[]> {
  const route = apiRoute("GET /v1/config/{kind}", { kind });
  try {
    const { value, isFiltered } = await readExact(client, route, { ...options, to: listOf(anyObject) });
    if (isFiltered === true) throw new HiddenContentError(client, `${kind} entries`);
    return value;
  } catch (error) {
    // A site that does not know a kind has no entries of it.
    if (error instanceof StatusError && hasCode(error.body, codes.unknownEntryKind)) return [];
    throw error;
  }
}

async function visitEntries(kind: string, { client, options, visit }: Visit): Promise<void> {
  for (const entry of await readEntries(client, kind, options)) {
    visit({ kind, key: entryKeyOf(entry).name, fields: entryFields(kind, entry) });
  }
}

const computedSourceFields = ["Precedence", "LegacyID", "LegacyCreateTime", "LegacyUpdateTime"];

function entryFields(kind: string, entry: JsonRecord): JsonRecord {
  const fields = without(withoutDerived(entry), ["Kind", "Status", "Namespace", "Partition"]);
  const plain = toRecord(withoutDefaultTenancy(fields));
  if (kind !== "service-intentions") return plain;
  // The order of sources has no effect, and follows the order in which they were created.
  const nameOf = (source: JsonRecord): string =>
    ["Name", "Namespace", "Partition", "Peer", "SamenessGroup"]
      .map((name) => textAt(source, name))
      .join("\0");
  const Sources = listAt(plain, "Sources")
    .map((source) => without(toRecord(source), computedSourceFields))
    .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  return { ...plain, Sources };
}

/** Agents with namespaces write "default" where others write nothing. The keys of free-form maps are the user's. */
export function withoutDefaultTenancy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDefaultTenancy);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(
        ([name, item]) => item !== "default" || !/^(?:Destination)?(?:Namespace|Partition)$/u.test(name),
      )
      .map(([name, item]) => [
        name,
        /Meta$|^(?:Config|Arguments)$/u.test(name) ? item : withoutDefaultTenancy(item),
      ]),
  );
}

/** The rules of built-in policies follow the version, and no user can change them. */
const builtInId = /^00000000-0000-0000-0000-0{11}[12]$/u;
const policyReadsMax = 2;

async function visitPolicies({ client, options, visit }: Visit): Promise<void> {
  const listed = await aclList(client, aclPolicies, options).catch((error: unknown) => {
    if (error instanceof StatusError && hasCode(error.body, codes.aclDisabled)) return [];
    throw error;
  });
  const ids = listed.map(({ ID }) => ID).filter((id) => !builtInId.test(id));
  // The list lacks the rules.
  await forEachConcurrent(ids, policyReadsMax, async (id) => {
    const route = { ...aclPolicies.item("GET", id), method: "GET" } as const;
    const { value } = await read(client, route, { ...options, to: aclPolicies.toRow });
    const { Name, Description, Rules, Datacenters = [] } = value;
    const fields = {
      Description,
      Rules: Rules.replaceAll("\r\n", "\n").trim(),
      Datacenters: Datacenters.toSorted(),
    };
    visit({ kind: policyKind, key: Name, fields });
  });
}
