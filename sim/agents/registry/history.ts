/**
 * Records the calls of a run in send order and checks which values they allow.
 *
 * An entity (service, check, TTL status or node metadata) may have the value of the last acknowledged write, or of a
 * later write with an unknown outcome: in flight, failed, disconnected or interrupted by a crash.
 */
import { Violation } from "../../raft/violation.ts";

export const absent = "absent";

/** Values by entity. */
export type Values = Readonly<Record<string, string>>;

export interface Write {
  readonly entity: string;
  readonly value: string;
  /** The label of the call. */
  readonly by: string;
  outcome: "open" | "acknowledged" | "refused";
}

export class History {
  readonly #writes = new Map<string, Write[]>();
  readonly #initial: Values;

  /** Entities that `initial` does not name begin as absent. */
  constructor(initial: Values) {
    this.#initial = initial;
  }

  /** Records writes as open. An unsettled write stays possible until a later one is acknowledged. */
  begin(by: string, values: Values): readonly Write[] {
    return Object.entries(values).map(([entity, value]) => {
      const write: Write = { entity, value, by, outcome: "open" };
      const writes = this.#writes.get(entity) ?? [];
      this.#writes.set(entity, writes);
      writes.push(write);
      return write;
    });
  }

  entities(): readonly string[] {
    return [...this.#writes.keys()];
  }

  isOpen(entity: string): boolean {
    return this.#writes.get(entity)?.findLast(({ outcome }) => outcome !== "refused")?.outcome === "open";
  }

  isLast(write: Write): boolean {
    return this.#writes.get(write.entity)?.findLast(({ outcome }) => outcome !== "refused") === write;
  }

  /** Throws `Violation` if one of `entities` has a value that no call allows. */
  judge(where: string, seen: Values, entities: readonly string[]): void {
    for (const entity of entities) {
      const value = seen[entity] ?? absent;
      const writes = this.#writes.get(entity) ?? [];
      const at = writes.findLastIndex(({ outcome }) => outcome === "acknowledged");
      const last = writes[at] ?? { value: this.#initial[entity] ?? absent, by: "no call" };
      if (last.value === value) continue;
      if (writes.slice(at + 1).some((write) => write.outcome === "open" && write.value === value)) continue;
      throw new Violation(`${where}: ${entity} is ${value}, but ${last.by} left it ${last.value}`);
    }
  }
}

export function settle(writes: readonly Write[], outcome: Write["outcome"]): void {
  for (const write of writes) write.outcome = outcome;
}
