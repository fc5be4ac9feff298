/** The commands of the registry for locks, work queues and barriers. */
import type { RegistryEntry } from "./registry-entry.ts";

export const coordinationCommands: readonly RegistryEntry[] = [
  {
    name: "barrier",
    synopsis: "Waits until enough processes have arrived",
    load: async () => (await import("./commands/coordination/barrier.ts")).barrierCommand,
  },
  {
    name: "lock",
    synopsis: "Runs a command while holding a lock",
    load: async () => (await import("./commands/coordination/lock.ts")).lockCommand,
  },
  {
    name: "queue push",
    synopsis: "Appends an item to a work queue",
    load: async () => (await import("./commands/coordination/queue.ts")).queuePushCommand,
  },
  {
    name: "queue run",
    synopsis: "Runs a command for the oldest item",
    load: async () => (await import("./commands/coordination/queue.ts")).queueRunCommand,
  },
];
