/**
 * Parses JSON into an HCL syntax tree.
 *
 * Nested objects become labels, so both syntaxes yield the same tree:
 *
 *     { "key": { "a": { "policy": "read" } } }     is     key "a" { policy = "read" }
 *
 * Duplicate keys are all kept, and trailing commas are accepted. Source of grammar and error messages: the JSON parser
 * of hashicorp/hcl v1.
 */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { DecodeError } from "../../lib/errors.ts";
import { positionAt } from "../../lib/text/text-position.ts";
import { nestedMax, type HclItem, type HclKey, type HclNode, type HclTree } from "./syntax.ts";

export interface JsonTree extends HclTree {
  /** The first syntax error that made the parser skip input. */
  readonly problem: string | undefined;
}

/**
 * Throws `DecodeError` where Consul fails. After other errors, such as a missing comma, skips the rest and sets
 * `problem`.
 */
export function parseJsonTree(text: string): JsonTree {
  const parser = new JsonParser(text);
  return {
    items: flattened(parser.file()),
    problem: parser.problem,
    // Consul does not track positions in JSON either.
    fail: (_, reason): never => {
      throw new DecodeError(`At -: ${reason}`);
    },
  };
}

/** Parses any value, and keeps its nesting. Throws `DecodeError`. */
export function parseJsonNode(text: string): HclNode {
  return new JsonParser(text).node();
}

/** Replaces an object of objects with its children, adding one label to each. Expands lists of objects likewise. */
function flattened(items: readonly HclItem[]): readonly HclItem[] {
  return items.flatMap((item): readonly HclItem[] => {
    const { keys, value } = item;
    if (value.kind === "object" && value.items.length > 0) {
      if (value.items.every((inner) => inner.value.kind === "object")) {
        return flattened(
          value.items.map((inner) => ({ keys: [...keys, ...inner.keys], value: inner.value })),
        );
      }
      return [{ keys, value: { ...value, items: flattened(value.items) } }];
    }
    if (value.kind === "list" && value.items.length > 0) {
      if (value.items.every((inner) => inner.kind === "object")) {
        return flattened(value.items.map((inner) => ({ keys, value: inner })));
      }
      return [{ keys, value: { ...value, items: value.items.map(flattenedNode) } }];
    }
    return [item];
  });
}

function flattenedNode(node: HclNode): HclNode {
  return node.kind === "object" ? { ...node, items: flattened(node.items) } : node;
}

interface Token {
  readonly kind: string;
  readonly at: number;
  readonly text: string;
}

const punctuation: ReadonlyMap<string, string> = new Map([
  ["{", "LBRACE"],
  ["}", "RBRACE"],
  ["[", "LBRACK"],
  ["]", "RBRACK"],
  [",", "COMMA"],
  [":", "COLON"],
  [".", "PERIOD"],
]);
const words: ReadonlyMap<string, string> = new Map([
  ["true", "BOOL"],
  ["false", "BOOL"],
  ["null", "NULL"],
]);
const space = /[ \t\r\n]*/uy;
const number = /-?\d+(?:\.\d*)?(?:[eE][+-]?\d*)?/uy;
const word = /[\p{L}_][\p{L}\p{Nd}_-]*/uy;
const string = /"(?:[^"\\\n]|\\[^\n])*"/uy;
const elementKinds: ReadonlySet<string> = new Set(["NUMBER", "FLOAT", "STRING", "LBRACE"]);

class UnexpectedToken extends DecodeError {
  readonly token: Token;
  constructor(message: string, token: Token) {
    super(message);
    this.token = token;
  }
}

class JsonParser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  #problem: string | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  file(): readonly HclItem[] {
    this.#next();
    return this.#object();
  }

  node(): HclNode {
    return this.#value(this.#next());
  }

  get problem(): string | undefined {
    return this.#problem;
  }

  /** Parses an object after its opening brace. */
  #object(): readonly HclItem[] {
    const items: HclItem[] = [];
    try {
      this.#members(items);
    } catch (error) {
      // Even a premature closing brace ends the object.
      if (!(error instanceof UnexpectedToken) || error.token.kind !== "RBRACE") throw error;
      this.#recordProblem(error.token.at, error.message);
    }
    return items;
  }

  #members(items: HclItem[]): void {
    for (;;) {
      const keys: HclKey[] = [];
      let token = this.#next();
      if (token.kind === "RBRACE") return;
      for (; token.kind === "STRING"; token = this.#next()) {
        if (keys.length > 0) this.#recordProblem(token.at, "expected a colon after the name");
        keys.push({ at: token.at, value: this.#unquote(token) });
      }
      if (token.kind === "EOF") return this.#recordProblem(token.at, "an object is not closed");
      if (token.kind !== "COLON" || keys.length === 0) {
        throw new UnexpectedToken(`expected: STRING got: ${token.kind}`, token);
      }
      token = this.#next();
      if (token.kind === "EOF") return this.#recordProblem(token.at, "a value is missing");
      items.push({ keys, value: this.#value(token) });
      const after = this.#next();
      if (after.kind === "RBRACE") return;
      if (after.kind !== "COMMA") {
        return this.#recordProblem(after.at, "expected a comma or the end of the object");
      }
    }
  }

  #value(token: Token): HclNode {
    const { kind, at, text } = token;
    if (kind === "LBRACE") return this.#nested(at, () => ({ kind: "object", at, items: this.#object() }));
    if (kind === "LBRACK") return { kind: "list", at, items: this.#elements() };
    if (kind === "NUMBER" || kind === "FLOAT") {
      return { kind: "literal", at, token: kind, value: Number.parseFloat(text), text };
    }
    if (kind === "BOOL") return { kind: "literal", at, token: kind, value: text === "true", text };
    if (kind === "NULL" || kind === "STRING") {
      const value = kind === "NULL" ? "" : this.#unquote(token);
      return { kind: "literal", at, token: "STRING", value, text };
    }
    const { line, column } = positionAt(this.#text, at);
    throw new UnexpectedToken(
      `Expected object value, got unknown token: ${line}:${column} ${kind} ${text}`,
      token,
    );
  }

  /** Parses a list after its opening bracket. Skips nested lists and booleans, as Consul does. */
  #elements(): readonly HclNode[] {
    const items: HclNode[] = [];
    for (;;) {
      const token = this.#next();
      const { kind } = token;
      if (kind === "RBRACK") return items;
      if (kind === "LBRACK") this.#recordProblem(token.at, "a list in a list");
      else if (elementKinds.has(kind)) items.push(this.#value(token));
      else if (kind !== "COMMA" && kind !== "BOOL") {
        throw new UnexpectedToken(`unexpected token while parsing list: ${kind}`, token);
      }
    }
  }

  #recordProblem(at: number, reason: string): void {
    // Finding a position is O(n), and a text may have n problems.
    if (this.#problem !== undefined) return;
    const { line, column } = positionAt(this.#text, at);
    this.#problem = `${line}:${column}: ${reason}`;
  }

  #nested(at: number, parse: () => HclNode): HclNode {
    this.#depth += 1;
    if (this.#depth > nestedMax) this.#fail(at, `nested deeper than ${nestedMax} levels`);
    try {
      return parse();
    } finally {
      this.#depth -= 1;
    }
  }

  #next(): Token {
    this.#match(space);
    const at = this.#at;
    const char = this.#text[at];
    if (char === undefined) return { kind: "EOF", at, text: "" };
    const kind = punctuation.get(char);
    if (kind !== undefined) {
      this.#at += 1;
      return { kind, at, text: char };
    }
    if (char === '"') return { kind: "STRING", at, text: this.#match(string) ?? this.#unterminated(at) };
    const digits = this.#match(number);
    if (digits !== undefined) return { kind: /[.eE]/u.test(digits) ? "FLOAT" : "NUMBER", at, text: digits };
    const name = this.#match(word);
    if (name === undefined) return this.#fail(at, `illegal char: ${describeCharacter(char)}`);
    return { kind: words.get(name) ?? this.#fail(this.#at - 1, "illegal char"), at, text: name };
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0];
    if (found !== undefined) this.#at += found.length;
    return found;
  }

  #unquote({ at, text }: Token): string {
    try {
      return String(JSON.parse(text));
    } catch {
      return this.#fail(at, "illegal char escape");
    }
  }

  #unterminated(at: number): never {
    const end = this.#text.indexOf("\n", at);
    return this.#fail(end < 0 ? this.#text.length : end, "literal not terminated");
  }

  #fail(at: number, reason: string): never {
    const { line, column } = positionAt(this.#text, at);
    throw new DecodeError(`${line}:${column}: ${reason}`);
  }
}
