/** Entry modules of the worker threads, relative to `src/runtime`. */
export const threadEntries = {
  http: "http/threads/entry.ts",
} as const;

export type ThreadName = keyof typeof threadEntries;
