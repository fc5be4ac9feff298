/** The mark by which `config sync` names an object's owner. It has no imports, so that the web UI can load it. */

/** Key in a config entry's `Meta`. */
export const markKey = "managed-by";
const markSuffix = /(?:^| )\[managed-by: ([^\s\]]+)\]$/u;
const emptyMarkSuffix = /(?:^| )\[managed-by: ?\]$/u;

/** Splits the description of a policy or role. `owner` is "" without a mark. */
export function splitMark(description: string): { readonly Description: string; readonly owner: string } {
  return { Description: description.replace(markSuffix, ""), owner: markSuffix.exec(description)?.[1] ?? "" };
}

/** Appends the mark to a description, unless `owner` is "". */
export function withMark(description: string, owner: string): string {
  return [description, owner && `[${markKey}: ${owner}]`].filter((part) => part !== "").join(" ");
}

/** Adds the mark of the stored description to a typed one that has none. An empty mark releases the object. */
export function withStoredMark(typed: string, stored: { readonly Description?: string | undefined }): string {
  if (emptyMarkSuffix.test(typed)) return splitMark(typed.replace(emptyMarkSuffix, "")).Description;
  return splitMark(typed).owner === "" ? withMark(typed, splitMark(stored.Description ?? "").owner) : typed;
}
