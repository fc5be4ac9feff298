// Injected by tools/build/main.ts.
declare const PROCONSUL_IS_NATIVE: true | undefined;

/** Reports whether the program was compiled ahead of time, and has no JIT. */
export function isNativeBuild(): boolean {
  return typeof PROCONSUL_IS_NATIVE === "boolean";
}
