/** Finds the tables of a reference that mostly repeat another one, such as the flags of `create` and `update`. */

export interface Row {
  /** Name of the field, flag or parameter, in Markdown. */
  readonly name: string;
  /** The other cells. Rows are shared only if these are equal too. */
  readonly cells: readonly string[];
}

export interface Table {
  readonly title: string;
  /** Markdown link to the table's section. */
  readonly link: string;
  readonly rows: readonly Row[];
  /** Names further rows and links to the table that prints them, after "Fields" or "Flags". Set by `shareRows`. */
  readonly reference?: string;
}

/** Fewer rows are quicker to read than to look up elsewhere. */
const sharedRowsMin = 5;

/**
 * Replaces repeated rows by a reference, and returns the tables in their original order.
 *
 * A table refers to one other table at most, and only for rows that are printed there, so a reader follows one link.
 * The shorter title keeps the rows, since it is usually the basic one: `ACLToken` rather than `ACLTokenListStub`.
 */
export function shareRows<T extends Table>(tables: readonly T[]): readonly T[] {
  const printed = new Map<T, T>();
  for (const table of tables.toSorted((a, b) => a.title.length - b.title.length))
    printed.set(table, withReference(table, [...printed.values()]));
  return tables.map((table) => printed.get(table) ?? table);
}

function withReference<T extends Table>(table: T, others: readonly Table[]): T {
  const { rows } = table;
  const [best] = others
    .map((other) => ({ link: other.link, shared: rows.filter((row) => includesRow(other.rows, row)) }))
    .filter(({ shared }) => shared.length >= Math.max(sharedRowsMin, rows.length / 2))
    .toSorted((a, b) => b.shared.length - a.shared.length);
  if (best === undefined) return table;

  return {
    ...table,
    rows: rows.filter((row) => !best.shared.includes(row)),
    reference: `as in ${best.link}: ${best.shared.map(({ name }) => name).join(", ")}`,
  };
}

export function includesRow(rows: readonly Row[], { name, cells }: Row): boolean {
  return rows.some((row) => row.name === name && row.cells.join("|") === cells.join("|"));
}
