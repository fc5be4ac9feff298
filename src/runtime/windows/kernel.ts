/** Calls into Windows, for what the runtime does not offer. Handles are signed, so that a failure is 0 or -1. */
import { Buffer } from "node:buffer";
import { windowsFunctions } from "../host/c-library.ts";

export const kernel = windowsFunctions("kernel32.dll", {
  AssignProcessToJobObject: { args: ["i64", "i64"], returns: "i32" },
  CloseHandle: { args: ["i64"], returns: "i32" },
  CreateFileW: { args: ["ptr", "u32", "u32", "ptr", "u32", "u32", "i64"], returns: "i64" },
  CreateJobObjectW: { args: ["ptr", "ptr"], returns: "i64" },
  OpenProcess: { args: ["u32", "i32", "u32"], returns: "i64" },
  QueryInformationJobObject: { args: ["i64", "i32", "ptr", "u32", "ptr"], returns: "i32" },
  TerminateJobObject: { args: ["i64", "u32"], returns: "i32" },
});

/** Encodes a NUL-terminated UTF-16 string. */
export function wideString(text: string): Buffer {
  return Buffer.from(`${text}\0`, "utf16le");
}
