/** Creates, updates and deletes a stored object without undoing a concurrent change. */
import {
  ifPresent,
  RefusedWrite,
  requirePresent,
  type Identity,
  type WriteAgent,
  type Writer,
} from "./writer.ts";

/** Kind of object that a form edits. A `Row` holds every stored field, also those that no form shows. */
export interface Resource<Row> {
  identify(row: Row): Identity;
  /** Gives a new row a random UUID, if it has no unique name, so that a repeated creation finds the first. */
  withId?(row: Row, id: string): Row;
  /** Renders a row without secrets and indexes. Rows with equal text count as one version. */
  render(row: Row): string;
  /** Rereads a row; for a new one, the holder of its name. Absence is undefined or the agent's "not found". */
  find(agent: WriteAgent, row: Row): Promise<Row | undefined>;
  /** Stores `row` in place of `current`, and returns it as stored. Undefined means that a check-and-set failed. */
  store(agent: WriteAgent, row: Row, current: Row | undefined): Promise<Row | undefined>;
  /** False means that a check-and-set failed. */
  remove(agent: WriteAgent, current: Row): Promise<boolean>;
}

export interface SaveResult<Row> {
  /** False if someone else changed the row. */
  readonly isSaved: boolean;
  readonly current: Row;
}

/** Applies the operator's edits to a stored row. */
export type RowChange<Row> = (current: Row) => Row;

/** A check-and-set also fails after a rewrite that changed nothing visible, so the row is reread. */
const attemptsMax = 3;

/** Rereads a row. Rejects with `RefusedWrite` unless it is still the version that the operator saw. */
export async function requireUnchanged<Row>(
  agent: WriteAgent,
  resource: Resource<Row>,
  seen: Row,
): Promise<Row> {
  const current = await requirePresent(resource.find(agent, seen));
  if (resource.render(current) !== resource.render(seen)) throw new RefusedWrite("changed");
  return current;
}

/** With `mayBeApplied`, an equal row counts as created by the attempt whose outcome was unknown. */
export function creationOf<Row>(
  resource: Resource<Row>,
  { mayBeApplied = false } = {},
): Writer<Row, unknown, SaveResult<Row>> {
  return {
    identify: (row) => resource.identify(row),
    async write(agent, row) {
      for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
        const current = await ifPresent(resource.find(agent, row));
        if (current !== undefined) {
          if (mayBeApplied && resource.render(current) === resource.render(row)) {
            return { isSaved: true, current };
          }
          throw new RefusedWrite("taken");
        }

        const created = await resource.store(agent, row, undefined);
        if (created !== undefined) return { isSaved: true, current: created };
      }
      throw new RefusedWrite("changed");
    },
  };
}

export function updateOf<Row>(resource: Resource<Row>): Writer<Row, RowChange<Row>, SaveResult<Row>> {
  return {
    identify: (seen) => resource.identify(seen),
    async write(agent, seen, change) {
      // The second is stored already if the response to an earlier save was lost.
      const expected = [resource.render(seen), resource.render(change(seen))];

      for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
        const current = await requirePresent(resource.find(agent, seen));
        if (!expected.includes(resource.render(current))) return { isSaved: false, current };

        const saved = await resource.store(agent, change(current), current);
        if (saved !== undefined) return { isSaved: true, current: saved };
      }
      throw new RefusedWrite("changed");
    },
  };
}

export function deletionOf<Row>(resource: Resource<Row>): Writer<Row> {
  return {
    identify: (seen) => resource.identify(seen),
    async write(agent, seen) {
      for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
        const current = await requireUnchanged(agent, resource, seen);
        if (await requirePresent(resource.remove(agent, current))) return;
      }
      throw new RefusedWrite("changed");
    },
  };
}
