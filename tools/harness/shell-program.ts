/** A copy of the shell that stands in for an executable. Its commands are scripts in the working directory. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * Changes the working directory until disposed. `agent` prints a line, also to the file `started`, and waits for
 * SIGKILL. `version` prints `name`, and appends it to the file `versions`.
 */
export function enterShellProgram(name: string): Disposable & { readonly path: string } {
  const [folder, before] = [mkdtempSync(join(tmpdir(), "shell-program-")), process.cwd()];
  const path = join(folder, "sh");
  copyFileSync("/bin/sh", path);
  writeFileSync(join(folder, "agent"), "echo ready | tee started; kill -STOP $$");
  writeFileSync(join(folder, "version"), `echo ${name} | tee -a versions`);
  process.chdir(folder);

  return {
    path,
    [Symbol.dispose](): void {
      process.chdir(before);
      rmSync(folder, { recursive: true });
    },
  };
}
