/**
 * Parses HCL 1 into a syntax tree with positions.
 *
 *     file  = { item }                   item  = ( key "=" value | key { key } block ) [ "," ]
 *     block = "{" { item } "}"           value = STRING | HEREDOC | NUMBER | FLOAT | BOOL | block | list
 *     key   = IDENT | STRING             list  = "[" { value | "," } "]"
 *
 * `parse.ts` converts the tree to plain values. Callers that need the original syntax use the tree directly.
 *
 * Source of the grammar and the error messages: the parser of hashicorp/hcl v1.
 */
import { unreachable } from "../../lib/assert.ts";
import { HclLexer, type HclToken } from "./lexer.ts";
import { completeWork, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** Nesting limit, against stack overflow in code that walks the tree. */
export const nestedMax = 200;

export type HclNode =
  | {
      readonly kind: "literal";
      readonly at: number;
      readonly token: "STRING" | "HEREDOC" | "NUMBER" | "FLOAT" | "BOOL";
      readonly value: string | number | boolean;
      readonly text: string;
    }
  | { readonly kind: "list"; readonly at: number; readonly items: readonly HclNode[] }
  | { readonly kind: "object"; readonly at: number; readonly items: readonly HclItem[] };

export interface HclKey {
  readonly at: number;
  readonly value: string;
}

/** `key "label" { … }` or `key = …`. */
export interface HclItem {
  readonly keys: readonly HclKey[];
  readonly value: HclNode;
}

export interface HclTree {
  readonly items: readonly HclItem[];
  /** Throws `HclError` for an offset in the source. */
  fail(at: number, reason: string): never;
}

/** Parses a text. Offsets refer to the returned `text`, whose line ends are LF. Throws `HclError`. */
export function parseHclTree(text: string): HclTree & { readonly text: string } {
  return completeWork(parseHclTreeSliced(text));
}

export function* parseHclTreeSliced(text: string): SlicedWork<HclTree & { readonly text: string }> {
  // In a file without LF, treat CR as the line end. Otherwise the first comment would hide the rest.
  const normal = text.includes("\n") ? text.replaceAll("\r\n", "\n") : text.replaceAll("\r", "\n");
  const lexer = new HclLexer(normal);
  const builder = new TreeBuilder(lexer);
  let pauseAt = stepsPerYield;
  while (builder.accept(lexer.next())) {
    if (builder.valueCount < pauseAt) continue;
    pauseAt += stepsPerYield;
    yield;
  }
  return { text: normal, items: builder.file.items, fail: (at, reason) => lexer.fail(at, reason) };
}

interface OpenObject {
  readonly kind: "object";
  readonly at: number;
  readonly items: HclItem[];
}
interface OpenList {
  readonly kind: "list";
  readonly at: number;
  readonly items: HclNode[];
}

/** Position in the innermost object or list. */
type State = "beforeItem" | "afterKey" | "afterAssign" | "afterItem" | "beforeElement" | "afterElement";

/** A pushdown automaton that takes one token at a time. A node joins its parent as soon as it begins. */
class TreeBuilder {
  readonly file: OpenObject = { kind: "object", at: 0, items: [] };
  valueCount = 0;
  readonly #lexer: HclLexer;
  readonly #ancestors: (OpenObject | OpenList)[] = [];
  #innermost: OpenObject | OpenList = this.file;
  #state: State = "beforeItem";
  /** Keys that wait for their value. */
  #keys: (HclKey & { readonly text: string })[] = [];

  constructor(lexer: HclLexer) {
    this.#lexer = lexer;
  }

  /** Returns false once the file is complete. */
  accept(token: HclToken): boolean {
    if (this.#ancestors.length > nestedMax) {
      this.#lexer.fail(this.#innermost.at, `nested deeper than ${nestedMax} levels`);
    }
    const isBetweenItems = this.#state === "beforeItem" || this.#state === "afterItem";
    if (token.kind === "EOF" && isBetweenItems && this.#innermost === this.file) return false;
    this.#state = this.#transition(token) ?? this.#lexer.fail(token.at, this.#describeUnexpected(token));
    return true;
  }

  /** Returns the next state, or `undefined` if the token is not allowed here. */
  #transition(token: HclToken): State | undefined {
    const state = this.#state;
    const { kind } = token;
    switch (state) {
      case "beforeItem":
      case "afterItem":
        if (kind === "COMMA" && state === "afterItem") return "beforeItem";
        return kind === "RBRACE" ? this.#close() : this.#addKey(token);
      case "afterKey":
        if (kind === "ASSIGN" && this.#keys.length === 1) return "afterAssign";
        return kind === "LBRACE" ? this.#addValue(token) : this.#addKey(token);
      case "afterAssign":
        return this.#addValue(token);
      case "beforeElement":
      case "afterElement":
        if (kind === "COMMA") return "beforeElement";
        if (kind === "RBRACK") return this.#close();
        return state === "beforeElement" ? this.#addValue(token) : undefined;
      default:
        return unreachable(state);
    }
  }

  #addKey(token: HclToken): State | undefined {
    if (token.kind !== "IDENT" && token.kind !== "STRING") return undefined;
    this.#keys.push(token);
    return "afterKey";
  }

  #addValue(token: HclToken): State | undefined {
    const node = beginNode(token);
    if (node === undefined) return undefined;
    this.valueCount += 1;
    const parent = this.#innermost;
    if (parent.kind === "list") parent.items.push(node);
    else {
      parent.items.push({ keys: this.#keys, value: node });
      this.#keys = [];
    }

    if (node.kind === "literal") return parent.kind === "list" ? "afterElement" : "afterItem";
    this.#ancestors.push(parent);
    this.#innermost = node;
    return node.kind === "list" ? "beforeElement" : "beforeItem";
  }

  #close(): State | undefined {
    const closed = this.#innermost;
    const parent = this.#ancestors.pop();
    if (parent === undefined) return undefined;
    this.#innermost = parent;
    if (parent.kind === "object") return "afterItem";
    // Consul does not require a comma after a nested list, and files rely on that.
    return closed.kind === "list" ? "beforeElement" : "afterElement";
  }

  #describeUnexpected({ kind, at, text }: HclToken): string {
    const state = this.#state;
    if (state === "beforeElement") return `unexpected token while parsing list: ${kind}`;
    if (state === "afterElement") return `error parsing list, expected comma or list end, got: ${kind}`;
    if (state === "afterAssign") {
      const { line, column } = this.#lexer.positionOf(at);
      return `Unknown token: ${line}:${column} ${kind} ${text}`;
    }

    const keys = this.#keys.map((key) => key.text).join(" ");
    const noValue = `key '${keys}' expected start of object ('{') or assignment ('=')`;
    const reasons: Partial<Record<HclToken["kind"], string>> =
      state === "afterKey"
        ? { ASSIGN: "nested object expected: LBRACE got: ASSIGN", RBRACE: noValue, EOF: noValue }
        : {
            ASSIGN: "no object keys found!",
            LBRACE: "expected: IDENT | STRING got: LBRACE",
            EOF: "object expected closing RBRACE got: EOF",
          };
    return reasons[kind] ?? `expected: IDENT | STRING | ASSIGN | LBRACE got: ${kind}`;
  }
}

/** Returns the literal, or the still empty object or list, that a token begins. */
function beginNode(
  token: HclToken,
): OpenObject | OpenList | Extract<HclNode, { kind: "literal" }> | undefined {
  const { at } = token;
  if (token.kind === "LBRACE") return { kind: "object", at, items: [] };
  if (token.kind === "LBRACK") return { kind: "list", at, items: [] };
  if (!("value" in token) || token.kind === "IDENT") return undefined;
  return { kind: "literal", at, token: token.kind, value: token.value, text: token.text };
}
