/** Orders changes to the files of services and checks (A4 in docs/internals/registry.md). */

/**
 * Splits changes into steps: check writes, then all changes of services, then check removals. So no crash leaves a
 * service without its checks, which would look healthy. A change without text is a removal.
 */
export function inRegistrationOrder<File>(
  changes: ReadonlyMap<File, string | undefined>,
  isCheck: (file: File) => boolean,
): readonly (readonly (readonly [file: File, text: string | undefined])[])[] {
  type Change = readonly [File, string | undefined];
  const steps: [Change[], Change[], Change[]] = [[], [], []];
  changes.forEach((text, file) => steps[isCheck(file) ? (text === undefined ? 2 : 0) : 1].push([file, text]));
  return steps;
}
