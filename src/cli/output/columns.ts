/** Columns for terminals. Every cell goes through `inline`, so no user's text can forge a row. */

/** `CommandContext.inline` */
export type Inline = (text: string) => string;

function widthOf(text: string): number {
  return [...text].length;
}

function pad(text: string, width: number): string {
  return text + " ".repeat(Math.max(0, width - widthOf(text)));
}

function widths(rows: readonly (readonly string[])[]): readonly number[] {
  const columns: number[] = [];
  for (const row of rows) {
    row.forEach((cell, at) => {
      columns[at] = Math.max(columns[at] ?? 0, widthOf(cell));
    });
  }
  return columns;
}

/** Renders a table in Consul's format: columns two spaces apart, cells trimmed, the last cell of a row unpadded. */
export function renderTable(rows: readonly (readonly string[])[], inline: Inline): string {
  const trimmed = rows.map((row) => row.map((cell) => inline(cell).trim()));
  const columns = widths(trimmed);
  return trimmed
    .map((row) =>
      row.map((cell, at) => (at === row.length - 1 ? cell : pad(cell, columns[at] ?? 0))).join("  "),
    )
    .join("\n");
}

/**
 * Aligns rows like Go's `text/tabwriter`. Across adjacent rows that have it, a column is as wide as its widest cell
 * plus `padding`, and at least `widthMin`. A row's last cell is not padded and does not widen its column.
 */
export function renderTabs(
  cells: readonly (readonly string[])[],
  inline: Inline,
  options: { readonly padding: number; readonly widthMin: number },
): string {
  const rows = cells.map((row) => row.map((cell) => inline(cell)));
  const columns = tabColumns(rows, options);
  return rows
    .map((row, line) => row.map((cell, at) => pad(cell, columns[line]?.[at]?.width ?? 0)).join(""))
    .join("\n");
}

/** Returns the padded columns of each line. Adjacent lines that pad a column share its object. */
function tabColumns(
  rows: readonly (readonly string[])[],
  { padding, widthMin }: { readonly padding: number; readonly widthMin: number },
): readonly (readonly { readonly width: number }[])[] {
  let previous: readonly { width: number }[] = [];
  return rows.map((row) => {
    previous = row.slice(0, -1).map((cell, at) => {
      const column = previous[at] ?? { width: widthMin };
      column.width = Math.max(column.width, widthOf(cell) + padding);
      return column;
    });
    return previous;
  });
}
