/** Exports keys as a download. */
import { renderKeyFile } from "../../../../client/kv/key-file.ts";
import type { AgentApi } from "../../../data/live.ts";
import { renderYamlFile } from "../../../model/kv/yaml-file.ts";
import { nameOf } from "../../../model/kv/paths.ts";
import { gather } from "./gather.tsx";
import { saveFile } from "../../../parts/save-file.ts";

/** Reads all keys at and under `paths`, and starts the download. Returns the folders in which ACLs may hide keys. */
export async function exportKeys(
  agent: AgentApi,
  { paths, format }: { readonly paths: readonly string[]; readonly format: "json" | "yaml" },
): Promise<readonly string[]> {
  const { found, filtered } = await gather(agent, paths);
  const pairs = found.map(({ pair }) => pair);
  const content = format === "json" ? `${renderKeyFile(pairs)}\n` : await renderYamlFile(pairs);

  const name = paths.length === 1 ? nameOf(paths[0] ?? "").replace("/", "") : "";
  saveFile(`${name === "" ? "keys" : name}.${format}`, [content]);
  return filtered;
}
