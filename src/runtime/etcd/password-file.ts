import { readFile } from "node:fs/promises";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import { EtcdError } from "../../wire/etcd/errors.ts";
import { goFileErrorMessage } from "../data/go-file-errors.ts";

/** Returns the file's text without the line end. Rejects with `EtcdError`. */
export async function readPasswordFile(path: string): Promise<string> {
  try {
    return decodeTextFile(await readFile(path)).replace(/\r?\n$/u, "");
  } catch (cause) {
    throw new EtcdError(
      "setup",
      `etcd.password_file cannot be read: ${goFileErrorMessage("open", path, cause)}`,
      { cause },
    );
  }
}
