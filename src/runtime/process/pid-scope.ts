import { readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { readTextOrEmpty } from "../host/read-text.ts";

/** Identifies the machine and, on Linux, the PID namespace. Two processes with the same value see each other's PID. */
export function pidScope(): string {
  return [hostname(), readTextOrEmpty("/proc/sys/kernel/random/boot_id").trim(), pidNamespace()].join(" ");
}

function pidNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/pid");
  } catch {
    return ""; // Not every platform has /proc.
  }
}
