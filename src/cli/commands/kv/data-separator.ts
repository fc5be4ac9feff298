/** Removes the separator from `KEY -- DATA`. A final `--` is the data. */
export function withoutDataSeparator(args: readonly string[]): readonly string[] {
  return args.length === 3 && args[1] === "--" ? args.toSpliced(1, 1) : args;
}
