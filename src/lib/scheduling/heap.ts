/** The process's memory and its garbage collector, for work that passes or builds as many bytes as the state has. */
export interface Heap {
  /** Memory that the process may use now. Each access reads several kernel files, since the limit can change. */
  readonly limitBytes: number;
  /** Returns the resident memory that the kernel cannot reclaim. Includes garbage. */
  usedBytes(): number;
  /** Reports buffers that a stream has passed. Left alone, the collector lets them grow with the heap. */
  recordGarbage(bytes: number): void;
  /** Frees all garbage. Blocks the thread for a time that grows with the number of live objects. */
  collect(): void;
}
