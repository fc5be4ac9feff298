/** Findings about the files of `cluster init` and `cluster join`, for `validate` and for an agent that cannot start. */
import { basename, dirname, resolve } from "node:path";
import { isTree } from "../../config/go-text.ts";
import type { SettingTree, SettingValue } from "../../config/settings.ts";
import { parseSource, type ConfigSource } from "../../config/sources.ts";
import { shellWord } from "../../lib/text/shell-word.ts";
import { classifyFiles, fileNames } from "./machine.ts";
import { findConflicts, nodeKeys } from "./settings.ts";

export function flatten(
  tree: SettingTree,
  prefix = "",
): readonly (readonly [string, SettingValue | undefined])[] {
  return Object.entries(tree).flatMap(([key, value]) =>
    isTree(value) ? flatten(value, `${prefix}${key}.`) : [[prefix + key, value] as const],
  );
}

export function conflictWarnings(sources: readonly ConfigSource[]): readonly string[] {
  const security = sources.find(({ name }) => basename(name) === fileNames.security);
  if (security?.text.includes('"cluster init"') !== true) return [];
  const files = classifyFiles(sources);
  const wanted = [
    ...nodeKeys.map((key) => [key, files.previous.at(key)] as const),
    ...flatten(parseSource(security).tree),
  ];
  return findConflicts(files, Object.fromEntries(wanted)).map(
    (line) =>
      `${line}: conflicts with the settings from "cluster init" or "cluster join". The file that is read last wins`,
  );
}

/** Returns the remedy if `failure` is about a missing address from the node file. */
export function lostAddressAdvice(sources: readonly ConfigSource[], failure: string): string | undefined {
  const file = sources.find(({ name }) => basename(name) === fileNames.node);
  if (file === undefined) return undefined;
  const { previous } = classifyFiles([file]);
  const address = previous.text("bind_addr");
  if (address === undefined || !failure.includes(address)) return undefined;
  const flags = `-config-dir=${shellWord(resolve(dirname(file.name)))} -bind=ADDRESS`;
  const remedy =
    previous.bool("server") === true
      ? `Run "proconsul cluster init ${flags}"`
      : `Repeat "proconsul cluster join" with ${flags}, and with its former invitation or a new one`;
  return `${file.name} sets bind_addr to ${address}, which this machine does not have. ${remedy}.`;
}
