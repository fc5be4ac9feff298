// @ts-check
/** Runs `bin/proconsul` in a shell when Node has loaded it, and exits as the program does. */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { fileURLToPath } from "node:url";

// A terminal sends Ctrl-C to the program too, and a second signal would abort an agent's graceful leave.
process.on("SIGINT", () => undefined);
// Without a listener, SIGUSR1 opens Node's debugger, and the others end this process and orphan the program.
const forwarded = /** @type {const} */ (["SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2", "SIGALRM"]);
for (const name of forwarded) process.on(name, () => child.kill(name));

const launcher = fileURLToPath(new URL("proconsul", import.meta.url));
const child = spawn("/bin/sh", [launcher, ...process.argv.slice(2)], { stdio: "inherit" });
child.on("exit", (code, signal) => {
  // A supervisor tells a clean stop from a failure by the signal. Process 1 survives it.
  if (signal === "SIGINT" || signal === "SIGTERM" || signal === "SIGHUP") {
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  }
  process.exit(signal === null ? code : 128 + constants.signals[signal]);
});
