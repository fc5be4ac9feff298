/** The author of a login is its verified subject, which the stamp holds in place of an accessor ID. */

const accessorPrefix = "login:";
/** Bounds the memory of a timeline entry, whose stamp counts as a fixed size. */
const subjectLengthMax = 256;

export function loginAccessor(subject: string): string {
  const text = subject.length > subjectLengthMax ? `${subject.slice(0, subjectLengthMax)}…` : subject;
  return accessorPrefix + text.toWellFormed();
}

/** Returns `undefined` for the accessor ID of a token. */
export function subjectOfAccessor(accessorId: string): string | undefined {
  return accessorId.startsWith(accessorPrefix) ? accessorId.slice(accessorPrefix.length) : undefined;
}
