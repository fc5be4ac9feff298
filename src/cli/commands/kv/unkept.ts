import type { CliHost } from "../../host.ts";

/** Returns the advice for a command that needs a value which the key history has not kept. */
export function unkeptAdvice({ programName }: Pick<CliHost, "programName">): string {
  return (
    `Restore from a backup with "${programName} snapshot restore -prefix=PREFIX FILE". ` +
    `To keep earlier values from now on, run "${programName} kv keep PREFIX".`
  );
}
