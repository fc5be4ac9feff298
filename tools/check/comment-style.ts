/** Limits comments that open with a question word. A comment begins with a verb or the technical name. */

/** One such line is allowed per this many comment lines: a wrapped sentence may start that way. */
const linesPerException = 200;
const commentLine = /^\s*(?:\/\/|\/\*\*?|\*) +(\S.*)$/u;
const questionWord = /^(?:What|Who|Whoever|Whether|Those|How)\b/u;

/** Returns one problem per offending line if they exceed the allowed share of all comment lines, else none. */
export function commentStyleProblems(sources: ReadonlyMap<string, string>): readonly string[] {
  const comments = [...sources].flatMap(([path, source]) =>
    source.split("\n").flatMap((line, index) => {
      const text = commentLine.exec(line)?.[1];
      return text === undefined ? [] : [{ text, position: `${path}:${index + 1}` }];
    }),
  );
  const offending = comments.filter(({ text }) => questionWord.test(text));
  if (offending.length * linesPerException <= comments.length) return [];
  return offending.map(({ position }) => `${position}: begin the comment with a verb or the technical name`);
}
