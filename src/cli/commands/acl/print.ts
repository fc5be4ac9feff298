/** Prints ACL resources in the pretty or JSON format. */
import { renderGoJson } from "../../../client/go/go-json.ts";
import { shapeGo, goList, type GoShape } from "../../../client/go/go-shape.ts";
import type { CommandContext } from "../../command.ts";
import { inlineFields } from "../../output/inline-fields.ts";
import { isJsonWanted } from "../../output/format.ts";

/** Output formats of one resource kind. */
export interface RowFormat<Row> {
  /** Shape of the JSON format. */
  readonly shape: GoShape;
  /** Renders the pretty format, newline-terminated unless its last part is not. `withMeta` adds indexes and hash. */
  pretty(row: Row, withMeta: boolean): string;
  /** Separator between list items in the pretty format; none by default. */
  readonly between?: string;
}

export interface PrintFlags {
  readonly format: string;
  readonly meta?: boolean;
}

type Printer = Pick<CommandContext, "host" | "out" | "inline"> & { readonly flags: PrintFlags };

const jsonIndent = "    ";

/** Fails on an unknown format. Call it before any write. */
export function checkFormat({ format }: PrintFlags): void {
  isJsonWanted({ format }, `Unknown format: ${format}`);
}

export function printRow<Row>(context: Printer, rowFormat: RowFormat<Row>, row: Row): void {
  const { format, meta = false } = context.flags;
  context.out(
    format === "json"
      ? renderGoJson(shapeGo(rowFormat.shape, row), jsonIndent)
      : rowFormat.pretty(inlineFields(context, row), meta),
  );
}

/** Prints a list. An empty list prints nothing in the pretty format. */
export function printRows<Row>(context: Printer, rowFormat: RowFormat<Row>, rows: readonly Row[]): void {
  const { format, meta = false } = context.flags;
  if (format === "json") return context.out(renderGoJson(shapeGo(goList(rowFormat.shape), rows), jsonIndent));
  if (rows.length > 0) {
    context.out(
      rows.map((row) => rowFormat.pretty(inlineFields(context, row), meta)).join(rowFormat.between ?? ""),
    );
  }
}
