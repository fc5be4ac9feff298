/**
 * Layered layout of a directed graph, left to right, on a grid of columns and rows.
 *
 * Follows Sugiyama's steps: break cycles, assign layers of bounded height, then reduce crossings by barycenters. Long
 * edges get no dummy nodes, since those would multiply the height of a large mesh. The result does not depend on the
 * order of the input.
 */

export interface Edge {
  readonly from: string;
  readonly to: string;
}

export interface Cell {
  readonly column: number;
  readonly row: number;
}

export interface Layout {
  /** Cells by node, sorted by column and row. No two nodes share a cell, and no edge stays within a column. */
  readonly cells: ReadonlyMap<string, Cell>;
  readonly columnCount: number;
  readonly rowCount: number;
}

interface Vertex {
  readonly id: string;
  /** Targets of its edges. Unlike `after`, it has no reversed edges. */
  readonly targets: Vertex[];
  readonly before: Vertex[];
  readonly after: Vertex[];
  column: number;
  row: number;
}

/** Rows per column of a grid that has the shape of a screen, since cells are wide and flat. */
const rowsPerColumn = 3.6;
const rowsMin = 14;
/** Columns that a layout may have beyond those that its nodes would fill. */
const spareColumnCount = 6;
const sweepCount = 12;

/** Places each node. Nodes without edges fill rows below the others. Edges to unknown nodes are ignored. */
export function layOut(ids: readonly string[], edges: readonly Edge[]): Layout {
  const all = acyclicOrder(ids, edges);
  const linked = all.filter(({ before, after }) => before.length + after.length > 0);
  const rowsMax = Math.max(rowsMin, Math.ceil(Math.sqrt(all.length * rowsPerColumn)));
  const layered = assignColumns(linked, rowsMax);
  const isTooWide = layered.length > linked.length / rowsMax + spareColumnCount;
  const columns = isTooWide ? columnsByDistance(linked, rowsMax) : layered;
  columns.forEach((vertices, column) => vertices.forEach((vertex) => (vertex.column = column)));
  const height = Math.max(0, ...columns.map(({ length }) => length));
  assignRows(columns, height);
  const loose = all.filter(({ before, after }) => before.length + after.length === 0).toSorted(byId);
  const width = Math.max(columns.length, Math.ceil(Math.sqrt(loose.length / rowsPerColumn)));
  loose.forEach((vertex, at) => {
    vertex.column = at % width;
    vertex.row = (height === 0 ? 0 : height + 1) + Math.floor(at / width);
  });
  const sorted = all.toSorted((one, other) => one.column - other.column || one.row - other.row);
  return {
    cells: new Map(sorted.map(({ id, column, row }) => [id, { column, row }])),
    columnCount: width,
    rowCount: all.reduce((count, { row }) => Math.max(count, row + 1), 0),
  };
}

const byId = (one: Vertex, other: Vertex): number => (one.id < other.id ? -1 : 1);

/** Returns the vertices in topological order, with the edges that close a cycle reversed. */
function acyclicOrder(ids: readonly string[], edges: readonly Edge[]): readonly Vertex[] {
  const vertices = new Map(
    ids.map((id): [string, Vertex] => [id, { id, targets: [], before: [], after: [], column: 0, row: 0 }]),
  );
  const usable = edges.filter(({ from, to }) => from !== to && vertices.has(from) && vertices.has(to));
  const outgoing = Map.groupBy(usable, ({ from }) => from);
  const called = new Set(usable.map(({ to }) => to));

  const seen = new Set<Vertex>();
  const finished = new Set<Vertex>();
  const visit = (vertex: Vertex): void => {
    if (seen.has(vertex)) return;
    seen.add(vertex);
    const targets = (outgoing.get(vertex.id) ?? []).flatMap(({ to }) => vertices.get(to) ?? []);
    for (const target of targets.toSorted(byId).toReversed()) {
      vertex.targets.push(target);
      visit(target);
      const [left, right] = finished.has(target) ? [vertex, target] : [target, vertex];
      left.after.push(right);
      right.before.push(left);
    }
    finished.add(vertex);
  };

  // Starts at the entry points, so that a cycle is broken at its far end.
  const starts = [...vertices.values()].toSorted(
    (one, other) => Number(called.has(one.id)) - Number(called.has(other.id)) || byId(other, one),
  );
  starts.forEach(visit);
  return [...finished].toReversed();
}

/** Puts each vertex right of its predecessors, in the first column with room. Returns the non-empty columns. */
function assignColumns(order: readonly Vertex[], rowsMax: number): readonly Vertex[][] {
  const sizes: number[] = [];
  const resize = (column: number, by: number): void => void (sizes[column] = (sizes[column] ?? 0) + by);
  const isFull = (column: number): boolean => (sizes[column] ?? 0) >= rowsMax;
  for (const vertex of order) {
    vertex.column = Math.max(0, ...vertex.before.map(({ column }) => column + 1));
    while (isFull(vertex.column)) vertex.column += 1;
    resize(vertex.column, 1);
  }
  // Moves callers next to their targets where that shortens more edges than it stretches.
  for (const vertex of order.toReversed().filter(({ before, after }) => after.length > before.length)) {
    resize(vertex.column, -1);
    vertex.column = Math.min(...vertex.after.map(({ column }) => column - 1));
    while (isFull(vertex.column)) vertex.column -= 1;
    resize(vertex.column, 1);
  }
  return [...Map.groupBy(order, ({ column }) => column)]
    .toSorted(([one], [other]) => one - other)
    .map(([, vertices]) => vertices);
}

/**
 * Puts each vertex right of its nearest caller, at the price of more edges against the flow. Cycles and long paths
 * would otherwise stretch a graph into one line.
 */
function columnsByDistance(order: readonly Vertex[], rowsMax: number): readonly Vertex[][] {
  const columns: Vertex[][] = [];
  const placed = new Set<Vertex>();
  const called = new Set(order.flatMap(({ targets }) => targets));

  const place = (vertex: Vertex, least: number): void => {
    if (placed.has(vertex)) return;
    const isNeighbour = (other: Vertex): boolean =>
      vertex.before.includes(other) || vertex.after.includes(other);
    const fits = (column: readonly Vertex[] = []): boolean =>
      column.length < rowsMax && !column.some(isNeighbour);
    vertex.column = least;
    while (!fits(columns[vertex.column])) vertex.column += 1;
    (columns[vertex.column] ??= []).push(vertex);
    placed.add(vertex);
  };

  for (const vertex of order) if (!called.has(vertex)) place(vertex, 0);
  // Iteration also visits the vertices placed here, which makes the search breadth-first.
  const spreadOut = (): void =>
    placed.forEach(({ targets, column }) => targets.forEach((one) => place(one, column + 1)));
  spreadOut();

  for (const vertex of order) {
    if (placed.has(vertex)) continue;
    place(vertex, 0);
    spreadOut();
  }
  return columns;
}

/** Sweeps back and forth, moving each vertex towards the mean row of its neighbours. */
function assignRows(columns: readonly Vertex[][], height: number): void {
  for (const vertices of columns) {
    vertices.forEach((vertex, at) => (vertex.row = ((at + 0.5) * height) / vertices.length - 0.5));
  }
  for (let sweep = 0; sweep < sweepCount; sweep += 1) {
    for (const vertices of sweep % 2 === 0 ? columns : columns.toReversed()) {
      const wishes = vertices
        .map((vertex) => {
          // The first sweep looks left only, since the columns to the right have no meaningful order yet.
          const near = sweep === 0 ? vertex.before : [...vertex.before, ...vertex.after];
          return {
            vertex,
            row: near.length === 0 ? vertex.row : near.reduce((sum, { row }) => sum + row, 0) / near.length,
          };
        })
        .toSorted((one, other) => one.row - other.row);
      const rows = spread(
        wishes.map(({ row }) => row),
        height,
      );
      wishes.forEach(({ vertex }, at) => (vertex.row = rows[at] ?? 0));
    }
  }
}

/** Returns distinct rows below `height` that are closest to the ascending `wishes`, by pooling adjacent violators. */
function spread(wishes: readonly number[], height: number): readonly number[] {
  const pools: { readonly sum: number; readonly size: number }[] = [];
  wishes.forEach((wish, at) => {
    let pool = { sum: wish - at, size: 1 };
    for (
      let last = pools.at(-1);
      last !== undefined && last.sum / last.size > pool.sum / pool.size;
      last = pools.at(-1)
    ) {
      pool = { sum: pool.sum + last.sum, size: pool.size + last.size };
      pools.pop();
    }
    pools.push(pool);
  });
  return pools
    .flatMap(({ sum, size }) => Array.from({ length: size }, () => Math.round(sum / size)))
    .map((offset, at) => Math.max(0, Math.min(offset, height - wishes.length)) + at);
}

/** Returns the node that an arrow key leads to: the nearest in that direction, or undefined at the border. */
export function nextInDirection({ cells }: Layout, id: string, direction: Cell): string | undefined {
  const from = cells.get(id);
  if (from === undefined) return undefined;
  return [...cells]
    .map(([other, { column, row }]) => ({ other, across: column - from.column, down: row - from.row }))
    .filter(({ across, down }) =>
      direction.column === 0 ? across === 0 && down * direction.row > 0 : across * direction.column > 0,
    )
    .toSorted(
      (one, other) =>
        Math.abs(one.across) - Math.abs(other.across) || Math.abs(one.down) - Math.abs(other.down),
    )[0]?.other;
}
