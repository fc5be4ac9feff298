/**
 * The `data.mdb` that replaces the log of data formats 1 to 12, so that their releases refuse the directory. Those of
 * formats 1 to 6 read no other format mark, and would start with an empty log.
 */
import { gunzipSync } from "node:zlib";
import { publishFile, stageFile, type LogFolder } from "../log-folder.ts";

export const tableName = "data.mdb";
export const journalNames = ["journal-a", "journal-b"] as const;
const stagedName = `${tableName}.new`;

/** The other files of those formats. */
export const obsoleteNames: readonly string[] = [
  ...journalNames,
  "lock.mdb",
  `${tableName}-lock`,
  `${stagedName}-lock`,
];

/**
 * An LMDB file of four pages, gzipped. Its table `logs` is empty. In `conf`, the key `CurrentTerm` has a CRC-32 and
 * `{"format":13}`, where formats 1 to 6 expect 8 bytes and the later ones a format of their own.
 */
const packedStub = [
  "H4sIAAAAAAACA+3ZMYrCUBSF4ZtEQbB42riArECxsxJsLbMBkcQmSeAZK3Ed7sFFiEXabMHS1tpKjYlGVZgZRgYG/q959zxukvoQ",
  "eVGTzHazX5tyr0iN80ZfvnQs5On7+4YAAAAAAIBPM/6k/5dfKaeHt95O62nv4CxTAQAAAAAAv3Lt3cbdTUV85auVEgAAAAAA8DHt",
  "S+uuyjgKvZc6Xk6P2Xp+2o8m0/xGfvB73nrT/01JVKIEAAAAAAD8A03J1GUw09oNY8fVwbC1S+e2F+lgFNu9TndxAlibTyYAQAAA",
].join("");

function stubBytes(): Buffer {
  return gunzipSync(Buffer.from(packedStub, "base64"));
}

export function hasStub(folder: LogFolder): boolean {
  const stub = stubBytes();
  return folder.sizeOf(tableName) === stub.length && stub.equals(folder.read(tableName) ?? new Uint8Array());
}

/** Puts the stub in the place of `data.mdb`, atomically and durably. */
export async function ensureStub(folder: LogFolder): Promise<void> {
  if (hasStub(folder)) return;
  await stageFile(folder, stagedName, stubBytes());
  await publishFile(folder, stagedName, tableName);
}
