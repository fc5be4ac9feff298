/**
 * Removes the upload of crash reports from a Windows executable.
 *
 * The runtime uploads through a PowerShell command. Only variables at its start turn that off, and the program cannot
 * set those for itself.
 */
const upload = "Invoke-RestMethod -Uri";
/** Passes the URL on to the command's `out-null`. */
const replacement = "Write-Output".padEnd(upload.length);

/** Changes `file`, and returns it. Throws if the runtime lacks the command, since it then uploads in another way. */
export function withoutCrashUpload(file: Buffer): Buffer {
  const at = file.indexOf(Buffer.from(`try{${upload}`, "utf16le"));
  if (at === -1) throw new Error("the runtime's command for crash reports was not found");
  file.write(`try{${replacement}`, at, "utf16le");
  return file;
}
