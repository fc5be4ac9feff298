/** Formats errors as go-multierror does, including the two trailing newlines. */
export function renderMultiError(problems: readonly string[]): string {
  const title = problems.length === 1 ? "1 error occurred:" : `${problems.length} errors occurred:`;
  return `${title}\n\t${problems.map((problem) => `* ${problem}`).join("\n\t")}\n\n`;
}
