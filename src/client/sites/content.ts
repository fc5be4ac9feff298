/** Reads a site's keys, config entries and policies item by item, without IDs, indexes and computed fields. */
import * as wireKv from "../../wire/kv/structs.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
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
import { requestKey } from "../kv/kv.ts";
import { entryKeyOf } from "../mesh/config-entries.ts";
import { without, withoutDerived } from "../snapshot/fields.ts";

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
class HiddenContentError extends ProconsulError {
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
  for (const kind of new Set(kinds))
    await (kind === policyKind ? visitPolicies(visiting) : visitEntries(kind, visiting));
}

const toKeyContent = pickOf(wireKv.DirEntry, { Key: true, Value: true, Flags: bigInteger });

/** Uses one request, which is one state of the site. Pages could mix several. */
async function visitKeys(
  prefix: string,
  exclude: readonly string[],
  { client, options, visit }: Visit,
): Promise<void> {
  const reply = await requestKey(client, prefix, { ...options, query: { recurse: "" } });
  if (reply.status === 404) await readAll(reply.body);
  else
    await forEachArrayItem(reply.body, (item) => {
      const { Key: key, ...fields } = toKeyContent(item);
      if (!exclude.some((skipped) => key.startsWith(skipped))) visit({ kind: "kv", key, fields });
    });
  if (mayBeFiltered(client, reply)) throw new HiddenContentError(client, "keys");
}

async function visitEntries(kind: string, { client, options, visit }: Visit): Promise<void> {
  const route = apiRoute("GET /v1/config/{kind}", { kind });
  try {
    const { value, isFiltered } = await readExact(client, route, { ...options, to: listOf(anyObject) });
    if (isFiltered === true) throw new HiddenContentError(client, `${kind} entries`);
    for (const entry of value) visit({ kind, key: entryKeyOf(entry).name, fields: entryFields(kind, entry) });
  } catch (error) {
    // A site that does not know a kind has no entries of it.
    if (!(error instanceof StatusError && hasCode(error.body, codes.unknownEntryKind))) throw error;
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
function withoutDefaultTenancy(value: unknown): unknown {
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
