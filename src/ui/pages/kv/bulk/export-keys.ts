/** Exports keys as a download. */
import type { AgentApi } from "../../../data/live.ts";
import { renderJsonFile, renderYamlFile } from "../../../model/kv/key-file.ts";
import { nameOf } from "../../../model/kv/paths.ts";
import { gather } from "./gather.tsx";
import { saveFile } from "../../../parts/save-file.ts";

/** Reads all keys at and under `paths`, and starts the download. */
export async function exportKeys(
  agent: AgentApi,
  { paths, format }: { readonly paths: readonly string[]; readonly format: "json" | "yaml" },
): Promise<void> {
  const found = await gather(agent, paths);
  const entries = found.map(({ pair }) => ({
    key: pair.Key,
    value: pair.Value,
    flags: pair.Flags,
    item: pair.Item ?? undefined,
    isCounter: pair.IsCounter,
  }));
  const content = format === "json" ? renderJsonFile(entries) : await renderYamlFile(entries);
  const name = paths.length === 1 ? nameOf(paths[0] ?? "").replace("/", "") : "";
  saveFile(`${name === "" ? "keys" : name}.${format}`, [content]);
}
