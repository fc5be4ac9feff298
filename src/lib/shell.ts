/** Returns the program and arguments that precede a command line: the shell in `SHELL`, else `fallback`. */
export function userShell(
  env: Readonly<Record<string, string | undefined>>,
  fallback: readonly string[],
): readonly string[] {
  const shell = env["SHELL"] ?? "";
  return shell === "" ? fallback : [shell, "-c"];
}
