/** Creates a pod's volumes as directories, with the owners and modes that the kubelet gives them. */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Source, Volume } from "./manifests.ts";

export type Files = Readonly<Record<string, string>>;

export interface VolumeContext {
  readonly fsGroup: number;
  readonly read: (kind: "Secret" | "ConfigMap", name: string) => Files | undefined;
}

/** Fills `folder`. Throws if a required Secret or ConfigMap, or one of its keys, is missing. */
export function writeVolume(folder: string, volume: Volume, { fsGroup, read }: VolumeContext): void {
  const { configMap, secret, projected } = volume;
  const sources = [
    ...(configMap === undefined ? [] : [["ConfigMap", configMap] as const]),
    ...(secret === undefined ? [] : [["Secret", secret] as const]),
    ...(projected?.sources ?? []).map((one) => ["Secret", one.secret] as const),
  ];
  mkdirSync(folder, { recursive: true });
  chownSync(folder, 0, fsGroup);
  chmodSync(folder, volume.emptyDir === undefined ? 0o2775 : 0o2777);
  for (const [kind, source] of sources) {
    const name = source.name ?? source.secretName ?? "";
    const files = read(kind, name);
    if (files === undefined && source.optional === true) continue;
    if (files === undefined) throw new Error(`there is no ${kind} ${name}`);
    for (const { key, path } of itemsOf(source, files)) {
      const text = files[key];
      if (text === undefined) throw new Error(`${kind} ${name} has no key ${key}`);
      writeFileSync(join(folder, path), text, {
        mode: projected?.defaultMode ?? source.defaultMode ?? 0o644,
      });
      chownSync(join(folder, path), 0, fsGroup);
    }
  }
}

function itemsOf(source: Source, files: Files): NonNullable<Source["items"]> {
  return source.items ?? Object.keys(files).map((key) => ({ key, path: key }));
}
