/** Advice for a command that fails because the servers have no leader. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";

const remedy = "operator diagnose";

/** Returns the line that follows the last error of a failed command, unless either already is the remedy. */
export function noLeaderHint(programName: string, command: string, error: string): string | undefined {
  if (command === remedy || error.includes(remedy)) return undefined;
  return hasCode(error, codes.noLeader, codes.noServers)
    ? `The agent reaches no leader. Run "${programName} ${remedy}" for the cause and the remedy.`
    : undefined;
}
