/** Whatever the store writes passes its checks, also when resources run out. */
import { afterAll, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { haveProgram } from "../../../tools/harness/needs.ts";
import { runWorkload } from "./testing/workload.ts";

const seedCount = Number(process.env["WORKLOAD_SEEDS"] ?? 2);
const root = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "workload-"));
afterAll(() => rmSync(root, { recursive: true }));

const newFolder = (): string => mkdtempSync(join(root, "run-"));

/** Runs `scarce-resources.ts` after the shell command `prepare`, which gets the folder as `$3`. */
function runShortOf(resource: string, prepare: string, wrapper: readonly string[]): string {
  const script = join(import.meta.dirname, "testing/scarce-resources.ts");
  const [program, ...argv] = [...wrapper, "sh", "-ec", `${prepare}; exec "$0" "$@"`];
  const ended = spawnSync(program, [...argv, process.execPath, script, resource, newFolder()], {
    encoding: "utf8",
  });
  return ended.status === 0 ? ended.stdout.trim() : ended.stderr.slice(-2_000);
}

test.each(Array.from({ length: seedCount }, (_, at) => at + 1))(
  "a random workload loses nothing and raises no alarm (seed %d)",
  async (seed) => {
    const folder = newFolder();
    expect(await runWorkload({ folder, seed, steps: 200, logBytesMax: 8_000_000 })).toBe(0);
    rmSync(folder, { recursive: true });
  },
  60_000,
);

const mounts = haveProgram("unshare", ["--mount", "--map-root-user", "true"]);
test.skipIf(!mounts)(
  "survives a disk that fills during checkpoints, rewrites and starts",
  () => {
    const mount = 'mount -t tmpfs -o size=64m none "$3"';
    expect(runShortOf("disk", mount, ["unshare", "--mount", "--map-root-user"])).toBe("survived");
  },
  120_000,
);

test("commits while clients hold all file descriptors", () => {
  expect(runShortOf("descriptors", "ulimit -n 200", [])).toBe("survived");
}, 60_000);
