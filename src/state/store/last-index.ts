/** Declared entries of Consul's index table. */
import type { Level } from "./slot.ts";

/**
 * The log index of the last write to a table, a service or another set of rows. The scopes that share data of its level
 * share the index, so one of the level `scope` never reveals the writes of another namespace.
 */
export class LastIndex {
  /** Key of its snapshot record. */
  readonly name: string;
  readonly level: Level;
  /** Covers the rows of the default namespace that the other namespaces list among their own. */
  readonly shared: LastIndex | undefined;

  constructor(name: string, level: Level, shared?: LastIndex) {
    this.name = name;
    this.level = level;
    this.shared = shared;
  }
}
