/** Renders response status lines and headers. Source: RFC 9112 sections 4 and 5. */

const reasons: Readonly<Record<number, string>> = {
  200: "OK",
  204: "No Content",
  301: "Moved Permanently",
  304: "Not Modified",
  307: "Temporary Redirect",
  400: "Bad Request",
  401: "Unauthorized",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  406: "Not Acceptable",
  408: "Request Timeout",
  409: "Conflict",
  413: "Request Entity Too Large",
  415: "Unsupported Media Type",
  417: "Expectation Failed",
  429: "Too Many Requests",
  431: "Request Header Fields Too Large",
  500: "Internal Server Error",
  501: "Not Implemented",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  505: "HTTP Version Not Supported",
};

/** Characters that would end a field early. */
const lineBreaks = /[\r\n\0]/;
const allLineBreaks = /[\r\n\0]/g;

/** Renders the status line with its CR LF. Not used for 1xx responses. */
export function statusLine(minor: 0 | 1, status: number): string {
  if (status === 200 && minor === 1) return "HTTP/1.1 200 OK\r\n";
  return `HTTP/1.${minor} ${status} ${reasons[status] ?? `status code ${status}`}\r\n`;
}

/** Returns the body of a response to a malformed request, worded as by Go's server. */
export function errorBody(status: number, detail: string): string {
  const reason = reasons[status] ?? "";
  return detail === reason ? `${status} ${reason}` : `${status} ${reason}: ${detail}`;
}

interface Field {
  readonly name: string;
  readonly value: string;
  /** Set when the field is repeated. */
  line: string | undefined;
}

/** Renders header lines. Keeps the last line of each position, since most responses differ only in their index. */
export class FieldRenderer {
  readonly #last: Field[] = [];

  render(headers: Readonly<Record<string, string>>): string {
    let text = "";
    let at = 0;
    for (const name in headers) {
      const value = headers[name] as string;
      const field = this.#last[at];
      if (field?.name === name && field.value === value) {
        // Unlike `+`, `join` returns a flat string, which each further response copies in one piece.
        text += field.line ??= [name, ": ", safeValue(value), "\r\n"].join("");
      } else {
        this.#last[at] = { name, value, line: undefined };
        text += `${name}: ${safeValue(value)}\r\n`;
      }
      at += 1;
    }
    return text;
  }
}

/** Replaces line breaks in the value with spaces, against header injection. */
function safeValue(value: string): string {
  return lineBreaks.test(value) ? value.replace(allLineBreaks, " ") : value;
}

export function hasBody(status: number): boolean {
  return status !== 204 && status !== 304;
}
