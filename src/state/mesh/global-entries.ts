import { Cell } from "../store/cell.ts";

class LastChange {
  index = 0;

  clone(): LastChange {
    return Object.assign(new LastChange(), { index: this.index });
  }
}

/**
 * The last change of a config entry that applies to all namespaces. Each server keeps its own, since older ones would
 * not raise a stored index. After a restore it is the last change of any entry.
 */
export const globalEntryChange = new Cell("global-entry-change", "cluster", () => new LastChange());
