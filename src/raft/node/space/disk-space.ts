/**
 * The free space of the volume that holds a server's log and snapshots. Reading a property makes no system call.
 *
 * It is measured every second, after each MiB of log, around each snapshot, and when a write finds the disk full.
 */
export interface DiskSpace {
  /** Bytes that this server can still write, including its reserve. */
  readonly freeBytes: number;
  /** Room for an election and a compaction: the next snapshot, and the log that is written meanwhile. */
  readonly reserveBytes: number;
  /** Free bytes that new data may take. Absent if the server could not make one. */
  readonly spareBytes?: number | undefined;
  /** True once less than twice the reserve is free. Compacting now keeps the server from becoming short. */
  readonly isLow: boolean;
  /** True while the server lives on its reserve, and wants no new data. Implies `isLow`. */
  readonly isShort: boolean;
  /** True while little is free beyond the reserve. Another program may then take all that a snapshot releases. */
  readonly isExhausted?: boolean;
  /** Calls the listener after each measurement. */
  onMeasured(listener: () => void): Disposable;
}
