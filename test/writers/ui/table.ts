/** Loads the rows in `rows`, and the names of the UI's writers. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { UiRow } from "./row.ts";

async function importFolder(folder: string): Promise<Record<string, unknown>[]> {
  const path = join(import.meta.dirname, folder);
  const files = readdirSync(path)
    .filter((file) => file.endsWith(".ts") && !file.endsWith(".test.ts"))
    .toSorted();
  return Promise.all(files.map((file) => import(join(path, file))));
}

/** Each has a folder of rows, and a test file with a federation of its own. */
export const subjects = ["access", "data", "mesh"] as const;

export async function loadRows(subject: (typeof subjects)[number]): Promise<readonly UiRow[]> {
  return (await importFolder(`rows/${subject}`)).flatMap(({ rows }) => rows as readonly UiRow[]);
}

export async function loadWriterNames(): Promise<readonly string[]> {
  const exported = (await importFolder("../../../src/ui/writers")).flatMap((module) =>
    Object.entries(module),
  );
  return exported.flatMap(([name, value]) => {
    if (Object.hasOwn(Object(value), "store"))
      return ["create", "update", "delete"].map((verb) => `${name}.${verb}`);
    return Object.hasOwn(Object(value), "write") ? [name] : [];
  });
}
