/** Validates an agent's configuration files, which may be incomplete without the flags of its command line. */
import type { FlagSetting } from "../../../client/migrate/cluster-facts.ts";
import type { MigrationFacts } from "../../../client/migrate/finding.ts";
import { reservedNameWarnings } from "../../../domain/certificates/dns-names.ts";
import type { ConfigTools, ConfigVerdict } from "../../host.ts";

/** Uses the `running` agent's settings only for files that are invalid alone: others may belong to another agent. */
export async function validateConfig(
  tools: ConfigTools,
  paths: readonly string[],
  running: readonly FlagSetting[],
): Promise<MigrationFacts["config"]> {
  if (paths.length === 0) return undefined;

  const validate = (settings: readonly FlagSetting[]): Promise<ConfigVerdict> =>
    tools.validate(paths, "", Object.fromEntries(settings.map(({ key, value }) => [key, value])));
  const alone = await validate([]);
  const verdict = alone.kind === "valid" ? alone : await validate(running);
  if (verdict.kind === "invalid") return { errors: [verdict.problem], warnings: [], refusals: [], flags: [] };

  const flags: string[] = [];
  for (const setting of alone.kind === "valid" ? [] : running) {
    const without = await validate(running.filter((other) => other !== setting));
    if (without.kind === "invalid") flags.push(setting.flag);
  }

  const { warnings, refusals = [], ipv4Wildcards = [], requestedNames } = verdict;
  // These warnings have findings of their own.
  const separate = [
    ...refusals,
    ...(requestedNames === undefined ? [] : reservedNameWarnings(requestedNames)),
  ];
  return {
    errors: [],
    warnings: warnings.filter((line) => !separate.includes(line)),
    refusals,
    ipv4Wildcards,
    bootstraps: verdict.bootstraps === true,
    requestedNames,
    flags,
  };
}
