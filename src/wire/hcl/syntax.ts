/**
 * Parses HCL 1 into a syntax tree with positions.
 *
 * `parse.ts` converts the tree to plain values. Callers that need the original syntax use the tree directly. Source:
 * hashicorp/hcl v1, its parser.
 */
import { HclError } from "./hcl-error.ts";
import { HclLexer, type HclToken } from "./lexer.ts";
import { completeWork, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** Nesting limit, against stack overflow. */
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
  return {
    text: normal,
    items: yield* new Parser(lexer).file(),
    fail: (at, reason) => lexer.fail(at, reason),
  };
}

class Parser {
  readonly #lexer: HclLexer;
  #token: HclToken;
  #depth = 0;
  #valueCount = 0;

  constructor(lexer: HclLexer) {
    this.#lexer = lexer;
    this.#token = this.#lexer.next();
  }

  *file(): SlicedWork<readonly HclItem[]> {
    const items: HclItem[] = [];
    while (this.#token.kind !== "EOF") items.push(yield* this.#item());
    return items;
  }

  #advance(): HclToken {
    const token = this.#token;
    this.#token = this.#lexer.next();
    return token;
  }

  *#item(): SlicedWork<HclItem> {
    const keys = this.#keys();
    const token = this.#token;
    if (token.kind !== "ASSIGN" && token.kind !== "LBRACE") {
      const names = keys.map((key) => key.text).join(" ");
      this.#lexer.fail(token.at, `key '${names}' expected start of object ('{') or assignment ('=')`);
    }
    if (token.kind === "ASSIGN") this.#advance();
    const value = yield* this.#value();
    if (this.#token.kind === "COMMA") this.#advance();
    return { keys, value };
  }

  #keys(): readonly (HclKey & { readonly text: string })[] {
    const keys: (HclKey & { readonly text: string })[] = [];
    for (;;) {
      const token = this.#token;
      if (token.kind === "IDENT" || token.kind === "STRING") {
        keys.push(token);
        this.#advance();
        continue;
      }
      if (token.kind === "ASSIGN" && keys.length > 1) {
        this.#lexer.fail(token.at, "nested object expected: LBRACE got: ASSIGN");
      }
      if (token.kind === "ASSIGN" && keys.length === 0) this.#lexer.fail(token.at, "no object keys found!");
      if (token.kind === "LBRACE" && keys.length === 0) {
        this.#lexer.fail(token.at, "expected: IDENT | STRING got: LBRACE");
      }
      // The caller reports keys without a value.
      const ends: readonly HclToken["kind"][] = ["ASSIGN", "LBRACE", "EOF", "RBRACE"];
      return keys.length > 0 && ends.includes(token.kind) ? keys : this.#wrongKey(token);
    }
  }

  #wrongKey(token: HclToken): never {
    if (token.kind === "EOF") this.#lexer.fail(token.at, "object expected closing RBRACE got: EOF");
    return this.#lexer.fail(token.at, `expected: IDENT | STRING | ASSIGN | LBRACE got: ${token.kind}`);
  }

  *#value(): SlicedWork<HclNode> {
    this.#valueCount += 1;
    if (this.#valueCount % stepsPerYield === 0) yield;
    const token = this.#token;
    // Advance only past a valid token: for `a = web"`, the error should name the word, not the quote.
    if (startsValue(token)) this.#advance();
    if (token.kind === "LBRACE") return yield* this.#nested(token.at, this.#object(token.at));
    if (token.kind === "LBRACK") return yield* this.#nested(token.at, this.#list(token.at));
    if ("value" in token && token.kind !== "IDENT") {
      return { kind: "literal", at: token.at, token: token.kind, value: token.value, text: token.text };
    }
    const { line, column } = this.#positionOf(token.at);
    return this.#lexer.fail(token.at, `Unknown token: ${line}:${column} ${token.kind} ${token.text}`);
  }

  #positionOf(at: number): HclError["position"] {
    try {
      return this.#lexer.fail(at, "");
    } catch (error) {
      if (error instanceof HclError) return error.position;
      throw error;
    }
  }

  *#nested(at: number, parsing: SlicedWork<HclNode>): SlicedWork<HclNode> {
    this.#depth += 1;
    if (this.#depth > nestedMax) this.#lexer.fail(at, `nested deeper than ${nestedMax} levels`);
    const node = yield* parsing;
    this.#depth -= 1;
    return node;
  }

  *#object(at: number): SlicedWork<HclNode> {
    const items: HclItem[] = [];
    while (this.#token.kind !== "RBRACE") items.push(yield* this.#item());
    this.#advance();
    return { kind: "object", at, items };
  }

  *#list(at: number): SlicedWork<HclNode> {
    const items: HclNode[] = [];
    let needsComma = false;
    for (;;) {
      const token = this.#token;
      if (token.kind === "RBRACK") {
        this.#advance();
        return { kind: "list", at, items };
      }
      if (token.kind === "COMMA") {
        this.#advance();
        needsComma = false;
        continue;
      }

      if (needsComma) {
        this.#lexer.fail(token.at, `error parsing list, expected comma or list end, got: ${token.kind}`);
      }
      if (!startsValue(token)) {
        this.#lexer.fail(token.at, `unexpected token while parsing list: ${token.kind}`);
      }

      items.push(yield* this.#value());
      // Consul does not require a comma after a nested list, and files rely on that.
      needsComma = token.kind !== "LBRACK";
    }
  }
}

const valueTokens: ReadonlySet<HclToken["kind"]> = new Set([
  "STRING",
  "HEREDOC",
  "NUMBER",
  "FLOAT",
  "BOOL",
  "LBRACE",
  "LBRACK",
]);

function startsValue({ kind }: HclToken): boolean {
  return valueTokens.has(kind);
}
