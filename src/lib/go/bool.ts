/** Go's `strconv.ParseBool`; `undefined` for anything else. */
export function parseGoBool(text: string): boolean | undefined {
  if (/^(?:1|t|T|true|TRUE|True)$/u.test(text)) return true;
  return /^(?:0|f|F|false|FALSE|False)$/u.test(text) ? false : undefined;
}
