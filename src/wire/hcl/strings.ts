/** Unescapes HCL strings and heredocs. Source: hashicorp/hcl v1, strconv and token. */

const simple: Readonly<Record<string, string>> = {
  a: "\u0007",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  "\\": "\\",
  '"': '"',
};

const escape = /\\(?:([abfnrtv\\"])|x([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-7]{3}))/uy;

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Unescapes a string body, except inside `${…}`. Returns `undefined` for an invalid escape. */
export function unquote(text: string): string | undefined {
  if (!text.includes("\\")) return text;

  let result = "";
  // Hex and octal escapes are UTF-8 bytes: `\xc3\xa9` is é.
  let bytes: number[] = [];
  const add = (more: string): void => {
    if (bytes.length > 0) result += utf8.decode(Uint8Array.from(bytes));
    bytes = [];
    result += more;
  };

  for (let at = 0; at < text.length;) {
    if (text.startsWith("${", at)) {
      const end = interpolationEnd(text, at + 2);
      if (end === undefined) return undefined;
      add(text.slice(at, end));
      at = end;
    } else if (text[at] === "\\") {
      escape.lastIndex = at;
      const match = escape.exec(text);
      const meant = match === null ? undefined : escaped(match);
      if (match === null || meant === undefined) return undefined;
      if (typeof meant === "number") bytes.push(meant);
      else add(meant);
      at += match[0].length;
    } else {
      add(text[at] ?? "");
      at += 1;
    }
  }

  add("");
  return result;
}

/** Returns the string or byte that an escape denotes. */
function escaped(match: RegExpExecArray): string | number | undefined {
  const [, letter, byte, four, eight, octal] = match;
  if (letter !== undefined) return simple[letter];
  if (byte !== undefined) return Number.parseInt(byte, 16);
  if (octal !== undefined) {
    const code = Number.parseInt(octal, 8);
    return code > 255 ? undefined : code;
  }
  const code = Number.parseInt(four ?? eight ?? "", 16);
  return code > 0x10_ffff ? undefined : String.fromCodePoint(code);
}

function interpolationEnd(text: string, start: number): number | undefined {
  let braces = 1;
  for (let at = start; at < text.length; at += 1) {
    if (text[at] === "{") braces += 1;
    if (text[at] === "}") braces -= 1;
    if (braces === 0) return at + 1;
  }
  return undefined;
}

/**
 * Strips the closing anchor's indent from a `<<-` heredoc, provided that every line has it. `body` ends in a line
 * break.
 */
export function stripIndent(body: string, indent: string): string {
  const lines = body.split("\n");
  const last = lines.pop();
  if (last !== "" || !lines.every((line) => line.startsWith(indent))) return body;
  return lines.map((line) => `${line.slice(indent.length)}\n`).join("");
}
