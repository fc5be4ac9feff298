/**
 * Parses a template's text and actions in one pass, with a stack of the blocks that await their `{{end}}`.
 *
 * Source of the grammar and most error messages: Go's text/template/parse.
 */
import type { Fail, TemplateCursor } from "./cursor.ts";
import { PipelineParser, type Expression } from "./pipelines.ts";

/** A pipeline, and the variables that receive its value. */
export interface Binding {
  /** `$x`, or `$index, $element` of a range. Empty if the action has no variables. */
  readonly names: readonly string[];
  /** True for `:=`, false for `=`. */
  readonly declares: boolean;
  readonly value: Expression;
  readonly fail: Fail;
}

export interface Block {
  readonly kind: "if" | "with" | "range";
  readonly binding: Binding;
  readonly body: Statement[];
  readonly otherwise: Statement[];
}

export type Statement =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "pipeline"; readonly binding: Binding }
  | { readonly kind: "break" | "continue" }
  | Block;

interface OpenBlock {
  readonly block: Block;
  /** The branch that receives statements. */
  branch: "body" | "otherwise";
  /** True after `else if` or `else with`: the block shares its `{{end}}` with the one around it. */
  readonly isChained: boolean;
}

/** Matches text up to the next action or the end, and the action's trim marker. */
const textRule = /([^]*?)(?:(\{\{)(-[ \t\r\n])?[ \t\r\n]*|$)/uy;
const commentRule = /\/\*[^]*?\*\//uy;
const keywordRule = /(?:if|with|range|else|end|break|continue|define|template|block)(?![\p{L}\p{Nd}_])/uy;
const variablesRule = /(\$[\p{L}\p{Nd}_]*)(?:\s*,\s*(\$[\p{L}\p{Nd}_]*))?\s*(:?=)/uy;

export class ActionParser {
  readonly #cursor: TemplateCursor;
  readonly #pipelines: PipelineParser;
  readonly #root: Statement[] = [];
  readonly #open: OpenBlock[] = [];

  constructor(cursor: TemplateCursor, functions: ReadonlyMap<string, unknown>) {
    this.#cursor = cursor;
    this.#pipelines = new PipelineParser(cursor, functions);
  }

  /** Throws `TemplateError`. */
  parse(): readonly Statement[] {
    const cursor = this.#cursor;
    for (;;) {
      const [, text = "", opening, trimMarker] = cursor.take(textRule) as RegExpExecArray;
      this.#append({ kind: "text", text: trimMarker === undefined ? text : text.trimEnd() });
      if (opening === undefined) break;
      if (cursor.take(commentRule) === undefined) this.#action();
      else cursor.close("comment");
    }
    if (this.#open.length > 0) cursor.fail("unexpected EOF");
    return this.#root;
  }

  #append(statement: Statement): void {
    const innermost = this.#open.at(-1);
    (innermost === undefined ? this.#root : innermost.block[innermost.branch]).push(statement);
  }

  #action(): void {
    const cursor: TemplateCursor = this.#cursor;
    const keyword = cursor.take(keywordRule)?.[0];
    switch (keyword) {
      case undefined:
        return this.#append({ kind: "pipeline", binding: this.#binding("command", this.#open.length) });
      case "if":
      case "with":
      case "range":
        return this.#push(keyword, false);
      case "else":
      case "end": {
        const innermost = this.#open.at(-1) ?? cursor.fail(`unexpected {{${keyword}}}`);
        if (keyword === "else") return this.#switchBranch(innermost);
        this.#open.length = this.#open.findLastIndex(({ isChained }) => !isChained);
        return cursor.close(keyword);
      }
      case "break":
      case "continue":
        cursor.close(keyword);
        if (!this.#open.some(({ block, branch }) => block.kind === "range" && branch === "body")) {
          cursor.fail(`{{${keyword}}} outside {{range}}`);
        }
        return this.#append({ kind: keyword });
      default:
        // No user of this module needs nested templates.
        return cursor.fail(`{{${keyword}}} is not supported`);
    }
  }

  #push(kind: Block["kind"], isChained: boolean): void {
    const depth = this.#open.length + 1;
    this.#cursor.checkDepth(depth);
    const block: Block = { kind, binding: this.#binding(kind, depth), body: [], otherwise: [] };
    this.#append(block);
    this.#open.push({ block, branch: "body", isChained });
  }

  #switchBranch(open: OpenBlock): void {
    if (open.branch === "otherwise") this.#cursor.fail("expected end; found {{else}}");
    open.branch = "otherwise";
    this.#cursor.skipSpace();
    const keyword = this.#cursor.take(keywordRule)?.[0];
    if (keyword === undefined) return this.#cursor.close("else");
    if (keyword !== open.block.kind || keyword === "range") {
      this.#cursor.fail(`unexpected <${keyword}> in else`);
    }
    this.#push(open.block.kind, true);
  }

  /** Reads the rest of an action. `context` names it in errors. */
  #binding(context: string, depth: number): Binding {
    const cursor = this.#cursor;
    cursor.skipSpace();
    const [, first, second, sign] = cursor.take(variablesRule) ?? [];
    const from = cursor.at;
    const value = this.#pipelines.parse(depth);
    const fail = cursor.failureSince(from);
    cursor.close(context);
    return {
      names: [first, second].filter((name) => name !== undefined),
      declares: sign === ":=",
      value,
      fail,
    };
  }
}
