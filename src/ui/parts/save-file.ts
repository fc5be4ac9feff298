/** Starts a download of `parts` as one file. */
export function saveFile(name: string, parts: BlobPart[]): void {
  const url = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  const link = document.createElement("a");
  link.href = url;
  link.download = name;
  link.click();
  // A browser may start the download only after the click has returned.
  setTimeout(() => URL.revokeObjectURL(url), 40_000);
}
