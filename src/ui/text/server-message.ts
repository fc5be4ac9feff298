/** Removes the RPC wrappers and Go syntax from a server's error message. */
export function cleanServerMessage(message: string): string {
  return message
    .replaceAll(/rpc error(?: making call| getting client|: code = \w+ desc =):? /gu, "")
    .replaceAll(/,? ?\w+:\w+\.\w+\{\}/gu, "")
    .replaceAll(/&?\b[a-z]+\.[A-Z]\w*\{((?:"(?:\\.|[^"\\])*"|[^{}"])*)\}/gu, (_, fields: string) =>
      fields.replaceAll(/(\w+):("(?:\\.|[^"\\])*")?/gu, "$1 $2"),
    );
}
