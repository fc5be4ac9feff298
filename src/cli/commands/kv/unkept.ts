import type { CliHost } from "../../host.ts";

/** Returns the advice for keys that the key history cannot restore. */
export function backupAdvice({ programName }: Pick<CliHost, "programName">): string {
  return `Restore from a backup with "${programName} snapshot restore -prefix=PREFIX FILE".`;
}

/** Returns the advice for a command that needs a value which the key history has not kept. */
export function unkeptAdvice(host: Pick<CliHost, "programName">): string {
  return `${backupAdvice(host)} To keep earlier values from now on, run "${host.programName} kv keep PREFIX".`;
}
