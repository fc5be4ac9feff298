import type { LibraryRow } from "./row.ts";
import { keyRows } from "./keys.ts";
import { lockRows } from "./locks.ts";
import { queueRows } from "./queues.ts";
import { serviceRows } from "./services.ts";

export const libraryRows: readonly LibraryRow[] = [...keyRows, ...lockRows, ...queueRows, ...serviceRows];
