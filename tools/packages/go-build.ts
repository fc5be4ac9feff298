/** Settings for compiling the Go programs that builds and tests run briefly. */

/**
 * Omits inlining and debug information. The standard library keeps the defaults, so that it shares its cached build
 * with every other use of Go.
 */
export const quickGoFlags: readonly string[] = [
  "-gcflags=all=-l -dwarf=false",
  "-gcflags=std=",
  "-ldflags=-s -w",
];

/** Lets the compiler collect garbage less often. */
export const quickGoEnv = { GOGC: "400" } as const;
