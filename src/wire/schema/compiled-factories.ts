/** Finds code that the build has compiled. The native build replaces this module (`tools/build/native/codecs.ts`). */

/** Binds generated code to the values that it names. */
export type Factory = (scope: Readonly<Record<string, unknown>>) => unknown;

/** Returns the function with this body, if the program contains it. */
export function findFactory(_body: string): Factory | undefined {
  return undefined;
}
