/** Lets other commands keep an object's owner, and warn that its file wins. Loads nothing else of `config sync`. */
import { aclDelete, aclFind, type AclKind } from "../../../client/acl/store.ts";
import { markKey, splitMark, withStoredMark } from "../../../client/config-sync/mark.ts";
import { unlessStatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { entryKeyOf, type EntryKey } from "../../../client/mesh/config-entries.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { at, textAt } from "../../../lib/text/json-path.ts";
import type { CommandContext } from "../../command.ts";
import { memberText } from "../../file-flags.ts";

function undoWarning(owner: string): string {
  return `Warning: this object is managed by ${escapeInline(owner)}, whose next "config sync" undoes the change, so change its file too.`;
}

/** Does nothing if `owner` is "". */
export function warnOfOwner(
  { err }: Pick<CommandContext, "err">,
  owner: string,
  release = `write its entry with ${markKey} = "" in Meta`,
): void {
  if (owner === "") return;
  err(
    `${undoWarning(owner)}\nIf the file is gone, -prune deletes the object. To release it from its owner, ${release}`,
  );
}

/** Does nothing if `owner` is "". */
export function warnOfDeletion({ err }: Pick<CommandContext, "err">, owner: string): void {
  if (owner !== "") err(undoWarning(owner));
}

interface Described {
  readonly Description?: string | undefined;
}

/** Returns the owner that a description names, or "". */
function ownerIn({ Description = "" }: Described): string {
  return splitMark(Description).owner;
}

/** Warns if an update of a policy, role or binding rule has kept its owner. */
export function warnOfKeptOwner(
  context: Pick<CommandContext, "err">,
  stored: Described,
  written: Described,
): void {
  if (ownerIn(written) !== ownerIn(stored)) return;
  warnOfOwner(context, ownerIn(stored), `end its -description with "[${markKey}: ]"`);
}

/** Applies `withStoredMark` to a row. An absent description stays absent unless it gains a mark. */
export function withOwnerOf<Row extends Described>(stored: Described, row: Row): Row {
  const { Description: typed = "" } = row;
  const Description = withStoredMark(typed, stored);
  return Description === typed ? row : { ...row, Description };
}

/** Deletes a policy, role or binding rule. Returns its owner, or "" if it has none or the read is refused. */
export async function deleteAclRow(
  client: HttpClient,
  kind: AclKind<Described, unknown>,
  key: string,
): Promise<string> {
  const stored = await unlessStatusError(aclFind(client, kind, { key }));
  await aclDelete(client, kind, key);
  return ownerIn(stored ?? {});
}

/** Returns "" if the entry has no owner, or the read is refused. `ns` overrides the client's namespace. */
export async function readEntryOwner(client: HttpClient, { kind, name }: EntryKey, ns = ""): Promise<string> {
  if (kind === "" || name === "") return "";
  const route = {
    ...apiRoute("GET /v1/config/{kind}/{name}", { kind, name }),
    query: ns === "" ? {} : { ns },
  };
  const stored = await unlessStatusError(client.json(route));
  return textAt(stored, "Meta", "external-source") === "" ? textAt(stored, "Meta", markKey) : "";
}

/** Adds the stored entry's mark to an entry that does not set the key. `owner` is the one that was added, or "". */
export async function withStoredOwner(
  client: HttpClient,
  entry: JsonRecord,
): Promise<{ readonly entry: JsonRecord; readonly owner: string }> {
  const owner = await readEntryOwner(client, entryKeyOf(entry), memberText(entry, "Namespace"));
  if (owner === "") return { entry, owner };

  const field = Object.keys(entry).find((name) => name.toLowerCase() === "meta") ?? "Meta";
  // HCL gives a list of blocks.
  const blocks: readonly unknown[] = [entry[field] ?? []].flat();
  // Other tools use the key too, so a file that sets it says nothing of `config sync`.
  if (blocks.some((block) => typeof block !== "object" || at(block, markKey) !== undefined)) {
    return { entry, owner: "" };
  }
  return { entry: { ...entry, [field]: Object.assign({}, ...blocks, { [markKey]: owner }) }, owner };
}
