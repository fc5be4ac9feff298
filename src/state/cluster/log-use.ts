import { Cell } from "../store/cell.ts";

class LogUse {
  isUsed = false;

  clone(): LogUse {
    return Object.assign(new LogUse(), { isUsed: this.isUsed });
  }
}

/** Records that the log has a coordination command, which an older server could not replay. Not part of snapshots. */
export const coordinationLogUse = new Cell("coordination-log-use", "cluster", () => new LogUse());

/** The same for the commands of namespaces, which stay in the log after their deletion. */
export const namespaceLogUse = new Cell("namespace-log-use", "cluster", () => new LogUse());
