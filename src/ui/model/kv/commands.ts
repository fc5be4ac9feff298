/** Commands that read the key/value store. */
import { cliCommand, curlCommand, type CommandTarget } from "../commands.ts";
import { apiHref } from "../../../client/http/route.ts";

export function readCommands(target: CommandTarget, key: string): Readonly<Record<"curl" | "CLI", string>> {
  return {
    curl: curlCommand(target, `${apiHref("GET /v1/kv/{key}", { key })}?raw`),
    CLI: cliCommand(target, "kv get", { names: [key] }),
  };
}

/** Builds the commands that list the keys under a folder. */
export function listCommands(
  target: CommandTarget,
  prefix: string,
): Readonly<Record<"curl" | "CLI", string>> {
  return {
    curl: curlCommand(target, `${apiHref("GET /v1/kv/{key}", { key: prefix })}?keys`),
    CLI: cliCommand(target, "kv get", { flags: ["-keys"], names: [prefix] }),
  };
}
