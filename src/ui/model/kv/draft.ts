/**
 * Draft of a key that others may change concurrently.
 *
 *     base     the content when editing began
 *     mine     the content in the editor
 *     now      the content on the agent
 */
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { foldBase64, parseHex, renderHex, sameBytes } from "../bytes.ts";
import { bytesOfText } from "./text-bytes.ts";
import { formOf, type TextForm } from "./value.ts";

/** Value and flags of a key. */
export interface Content {
  readonly value: Uint8Array;
  readonly flags: bigint;
}

/** Edit state: the side that changed since editing began. A missing key is `undefined`. */
export type EditState =
  /** The editor matches the agent. */
  | "saved"
  /** Local changes only. */
  | "mine"
  /** Remote changes only. */
  | "theirs"
  | "both";

/** Compares content instead of indexes, because acquiring a lock also advances ModifyIndex. */
export function editStateOf(versions: {
  readonly base: Content | undefined;
  /** `undefined` for input that does not parse yet, which still counts as an edit. */
  readonly mine: Content | undefined;
  readonly now: Content | undefined;
}): EditState {
  const { base, mine, now } = versions;
  if (mine !== undefined && isSameContent(mine, now)) return "saved";
  if (isSameContent(base, now)) return "mine";
  return mine !== undefined && isSameContent(mine, base) ? "theirs" : "both";
}

function isSameContent(one: Content | undefined, other: Content | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return one.flags === other.flags && sameBytes(one.value, other.value);
}

/** Input format of the editor. */
export type InputFormat = "text" | "hex" | "base64";

/** Contents of the editor. */
export interface EditorContent {
  readonly form: InputFormat;
  readonly text: string;
  /** Encoding and line endings for converting the text to bytes. */
  readonly textForm: TextForm;
}

/** Default for new text: UTF-8 with LF. */
const plainText: TextForm = { kind: "text", text: "", encoding: "utf-8", hasMark: false, breaks: "\n" };

/** Loads a value into the editor, as text if possible and otherwise as hex. */
export function toEditorContent(value: Uint8Array): EditorContent {
  const form = formOf(value);
  if (form.kind === "text") return { form: "text", text: form.text, textForm: form };
  return { form: "hex", text: renderHex(value), textForm: plainText };
}

/** Drops the text that editing began with, which `textForm` holds. The contents encode as before. */
export function withoutOriginal(writing: EditorContent): EditorContent {
  const { form, text, textForm } = writing;
  // Mixed line endings are listed by the lines of the original.
  const isMixed = form === "text" && typeof textForm.breaks !== "string";
  const own = isMixed ? formOf(bytesOfText(text, textForm)) : undefined;
  return { ...writing, textForm: own?.kind === "text" ? own : { ...textForm, text: "" } };
}

/** Drops the value of a draft's base, which is then still in conflict with any other. */
export function withoutValue(base: Content | undefined): Content | undefined {
  return base && { value: new Uint8Array(), flags: base.flags };
}

/** Encodes the editor's contents; `undefined` while the hex or base64 is invalid. */
export function encodeEditorContent({ form, text, textForm }: EditorContent): Uint8Array | undefined {
  if (form === "text") return bytesOfText(text, textForm);
  if (form === "hex") return parseHex(text);
  try {
    return fromBase64(text.replace(/\s+/gu, ""));
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Converts the editor's contents to another format; `undefined` if that is impossible. */
export function rewrite(writing: EditorContent, form: InputFormat): EditorContent | undefined {
  const value = encodeEditorContent(writing);
  if (value === undefined || form === writing.form) return value && writing;
  if (form === "hex") return { ...writing, form, text: renderHex(value) };
  if (form === "base64") return { ...writing, form, text: foldBase64(value.toBase64()) };
  const begun = toEditorContent(value);
  return begun.form === "text" ? begun : undefined;
}

/** Parses flags as an unsigned 64-bit integer, decimal or `0x…`. Returns `undefined` for invalid input. */
export function parseFlags(text: string): bigint | undefined {
  const typed = text.trim().replaceAll(/[_,\s]/gu, "");
  if (!/^(?:\d+|0x[0-9a-f]+)$/iu.test(typed)) return typed === "" ? 0n : undefined;
  const flags = BigInt(typed);
  return BigInt.asUintN(64, flags) === flags ? flags : undefined;
}
