/** The format mark, which stops a release on data of a later one. docs/internals/data-directory.md lists them. */
import { join } from "node:path";
import { DataDirError, writeSmallFile } from "./data-dir.ts";
import { readOwnFileNow } from "./own-file.ts";

/** The format that this release writes. */
export const dataFormat = 17;

/** Throws `DataDirError` if `file` belongs to a later release. */
export function refuseNewerFormat(format: number, file: string): void {
  if (format <= dataFormat) return;
  throw new DataDirError(
    `${file} shows data format ${format}, and this release reads formats up to ${dataFormat}. Nothing was changed: ` +
      "start the newer release again, or use an empty data directory",
  );
}

/** Throws `DataDirError` if the directory has a newer format. Returns its mark, or 0 if it has no readable one. */
export function checkDataFormat(dataDir: string): number {
  const file = markPath(dataDir);
  const format = Number(/^\s*(\d+)\s*$/u.exec(readOwnFileNow(file) ?? "")?.[1] ?? 0);
  refuseNewerFormat(format, file);
  return format;
}

/** Checks the directory's format, and raises its mark to this release's. Throws `DataDirError`. */
export function markDataFormat(dataDir: string): void {
  if (checkDataFormat(dataDir) < dataFormat) writeSmallFile(markPath(dataDir), `${dataFormat}\n`, true);
}

function markPath(dataDir: string): string {
  return join(dataDir, "data-format");
}
