/**
 * The web UI's files as one value. When running from source, this builds the UI on first use and after changes. Release
 * builds embed the files instead: `tools/build/ui-plugin.ts` replaces this module.
 */
import { messageOf } from "../../lib/errors.ts";
import { execFile } from "node:child_process";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

/** A file in base64, per content encoding. A missing `plain` is derived from `gzip`. */
export interface PackedFile {
  readonly version: string;
  readonly plain?: string;
  readonly gzip?: string;
  readonly br?: string;
}

/** The agent's web UI, or the page of `sites ui`. Each has its own files. */
export type UiApp = "agent" | "sites";

export type UiPack =
  | { readonly kind: "files"; readonly files: Readonly<Record<string, PackedFile>> }
  /** `reason` is shown to the user who opens the UI. */
  | { readonly kind: "absent"; readonly reason: string };

const root = join(import.meta.dirname, "../../..");
/** Source directories of the UI. */
const sources = ["src/ui", "src/client", "src/domain", "src/lib", "src/wire"];
const packBytesMax = 64 * 1024 * 1024;

interface Built {
  readonly newestMs: number;
  readonly pack: Promise<UiPack>;
}

const builds = new Map<UiApp, Built>();

/** Returns the UI's files, rebuilding them if the sources changed. */
export async function readPack(app: UiApp): Promise<UiPack> {
  const newestMs = await newestChange();
  let built = builds.get(app);
  if (built === undefined || built.newestMs < newestMs) built = { newestMs, pack: build(app) };
  builds.set(app, built);
  const made = await built.pack;
  // A failed build is not cached.
  if (made.kind === "absent" && builds.get(app) === built) builds.delete(app);
  return made;
}

/** Runs the bundler in a child process, so that it neither blocks the agent nor grows its heap. */
async function build(app: UiApp): Promise<UiPack> {
  const tool = join(root, "tools/build/pack-ui.ts");
  const argv = ["--no-install", "--no-env-file", tool, "--quick", ...(app === "sites" ? ["--sites"] : [])];
  try {
    const { stdout } = await promisify(execFile)(process.execPath, argv, { maxBuffer: packBytesMax });
    return JSON.parse(stdout) as UiPack;
  } catch (error) {
    const text = messageOf(error);
    return { kind: "absent", reason: `The web UI could not be built from the sources: ${text}` };
  }
}

async function newestChange(): Promise<number> {
  let newestMs = 0;
  for (const folder of sources) {
    for (const entry of await readdir(join(root, folder), { recursive: true, withFileTypes: true })) {
      const { mtimeMs } = await stat(join(entry.parentPath, entry.name));
      newestMs = Math.max(newestMs, mtimeMs);
    }
  }
  return newestMs;
}
