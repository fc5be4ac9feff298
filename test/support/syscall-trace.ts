/** Records a process's system calls with strace, and finds the point at which a write became durable. */
import { readFileSync } from "node:fs";

const kinds: Readonly<Record<string, readonly string[]>> = {
  open: ["open", "openat"],
  write: ["write", "pwrite64", "writev", "pwritev", "sendto", "sendmsg"],
  receive: ["recvfrom"],
  sync: ["fsync", "fdatasync"],
  rename: ["rename", "renameat", "renameat2"],
};

/** A successful call. `start` and `end` are offsets in the trace, which order the calls of all threads. */
export interface Syscall {
  readonly kind: string;
  /** Path or socket of the descriptor in the first argument. */
  readonly target: string;
  /** String arguments, concatenated, in Latin-1. */
  readonly data: string;
  /** The descriptor was opened with O_DSYNC or O_SYNC. */
  readonly writesThrough: boolean;
  readonly start: number;
  readonly end: number;
}

/** Returns a command prefix. Log writes are delayed by 100 ms, so that a response that does not wait overtakes them. */
export function straceInto(file: string, { delaysWrites = true } = {}): readonly [string, ...string[]] {
  // The prefix skips a call that the architecture lacks.
  const calls = `--trace=?${Object.values(kinds).flat().join(",?")}`;
  const delay = delaysWrites ? ["--inject=pwrite64:delay_enter=100000"] : [];
  return ["strace", "-D", "-f", "--seccomp-bpf", "-y", "-xx", "-s4096", `-o${file}`, calls, ...delay];
}

/** Parses a growing trace file, each line once. */
export class SyscallTrace {
  readonly #file: string;
  readonly #calls: Syscall[] = [];
  readonly #unfinished = new Map<string, { text: string; start: number }>();
  readonly #writesThrough = new Map<string, boolean>();
  #parsedBytes = 0;

  constructor(file: string) {
    this.#file = file;
  }

  /** Returns the completed calls in the order of their start. */
  read(): readonly Syscall[] {
    for (const line of readFileSync(this.#file)
      .toString("latin1", this.#parsedBytes)
      .split("\n")
      .slice(0, -1)) {
      this.#parse(line, this.#parsedBytes);
      this.#parsedBytes += line.length + 1;
    }
    return this.#calls.toSorted((a, b) => a.start - b.start);
  }

  #parse(line: string, end: number): void {
    const [, thread = "", rest = ""] = /^(\d+) +(.*)$/u.exec(line) ?? [];
    if (rest.endsWith("<unfinished ...>"))
      return void this.#unfinished.set(thread, { text: rest, start: end });
    const begun = rest.startsWith("<...") ? this.#unfinished.get(thread) : undefined;
    const text = (begun?.text ?? "") + rest;
    const [, name = "", fd = "", target = ""] = /^(\w+)\((?:(\d+)<([^>]*)>)?/u.exec(text) ?? [];
    const kind = Object.keys(kinds).find((one) => kinds[one]?.includes(name));
    const result = /\) += (\d+)/u.exec(text)?.[1];
    if (kind === undefined || result === undefined) return;
    if (kind === "open") this.#writesThrough.set(result, /\bO_D?SYNC\b/u.test(text));
    this.#calls.push({
      kind,
      target: decodeHex(target),
      data: [...text.matchAll(/"([^"]*)"/gu)].map(([, hex = ""]) => decodeHex(hex)).join(""),
      writesThrough: this.#writesThrough.get(fd) === true,
      start: begun?.start ?? end,
      end,
    });
  }
}

/** Returns the end of the first sync of `path` that starts after a call, or `Infinity`. */
export function syncedAt(calls: readonly Syscall[], path: string, after: Syscall): number {
  return (
    calls.find(({ kind, target, start }) => kind === "sync" && target === path && start > after.end)?.end ??
    Infinity
  );
}

/** Returns the point from which a write survives a power failure, or `Infinity`. */
export function durableAt(calls: readonly Syscall[], write: Syscall): number {
  return write.writesThrough ? write.end : syncedAt(calls, write.target, write);
}

function decodeHex(text: string): string {
  return text.startsWith("\\x") ? Buffer.from(text.replaceAll("\\x", ""), "hex").toString("latin1") : text;
}
