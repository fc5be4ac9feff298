import { markKey, splitMark, withMark } from "../../../client/config-sync/mark.ts";

const emptyMark = new RegExp(String.raw`(?:^| )\[${markKey}: ?\]$`, "u");

/** Adds the stored mark of `config sync` to a typed description that has none. An empty mark releases the object. */
export function withStoredMark(typed: string, stored: { readonly Description: string }): string {
  if (emptyMark.test(typed)) return splitMark(typed.replace(emptyMark, "")).Description;
  return splitMark(typed).owner === "" ? withMark(typed, splitMark(stored.Description).owner) : typed;
}
