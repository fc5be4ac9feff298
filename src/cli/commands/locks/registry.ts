/** Registry entries of the commands for locks and barriers. */
import type { RegistryEntry } from "../../registry-entry.ts";

export const lockCommands: readonly RegistryEntry[] = [
  {
    name: "barrier",
    synopsis: "Waits until enough processes have arrived",
    load: async () => (await import("./barrier.ts")).barrierCommand,
  },
  {
    name: "lock",
    synopsis: "Runs a command while holding a lock",
    load: async () => (await import("./lock.ts")).lockCommand,
  },
];
