/**
 * Ends a child process together with its descendants, through a job object.
 *
 * The runtime cannot start a process suspended, so the child joins the job while it loads. Under Node, which has no
 * FFI, the tree is the child alone.
 */
import type { ChildProcess } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProcessTree } from "../../lib/async/terminate.ts";
import { kernel } from "./kernel.ts";

/** PROCESS_SET_QUOTA | PROCESS_TERMINATE. */
const assignAccess = 0x101;
/** JOBOBJECT_BASIC_ACCOUNTING_INFORMATION: its class, and its size and `ActiveProcesses` in 32-bit words. */
const accounting = { infoClass: 1, words: 12, activeWord: 10 } as const;
const killedCode = 1;
const pollMs = { gone: 50, release: 1_000 } as const;

export class JobTree implements ProcessTree {
  readonly #child: ChildProcess;
  /** Closed once the job is empty. */
  #job: bigint | undefined;

  constructor(child: ChildProcess) {
    this.#child = child;
    this.#job = child.pid === undefined ? undefined : createJob(child.pid);
    child.once("exit", () => this.#releaseWhenEmpty());
  }

  /** Kills at once: Windows has no signal that asks one process to stop. */
  signal(): void {
    this.kill();
  }

  kill(): void {
    if (this.#job !== undefined) kernel()?.TerminateJobObject(this.#job, killedCode);
    else this.#child.kill();
  }

  async gone(): Promise<void> {
    const child = this.#child;
    while ((child.exitCode === null && child.signalCode === null) || !this.#isEmpty()) {
      await sleep(pollMs.gone);
    }
  }

  #isEmpty(): boolean {
    if (this.#job === undefined) return true;
    const info = new Uint32Array(accounting.words);
    kernel()?.QueryInformationJobObject(this.#job, accounting.infoClass, info, info.byteLength, null);
    return info[accounting.activeWord] === 0;
  }

  #releaseWhenEmpty(): void {
    if (!this.#isEmpty()) {
      setTimeout(() => this.#releaseWhenEmpty(), pollMs.release).unref();
      return;
    }
    if (this.#job !== undefined) kernel()?.CloseHandle(this.#job);
    this.#job = undefined;
  }
}

/** Returns `undefined` if the process cannot join a job, as after its exit. */
function createJob(pid: number): bigint | undefined {
  const calls = kernel();
  if (calls === undefined) return undefined;
  const job = calls.CreateJobObjectW(null, null);
  const member = calls.OpenProcess(assignAccess, 0, pid);
  const hasJoined = calls.AssignProcessToJobObject(job, member) !== 0;
  calls.CloseHandle(member);
  if (!hasJoined) calls.CloseHandle(job);
  return hasJoined ? job : undefined;
}
