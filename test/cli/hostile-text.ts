/** Adds text that would control a terminal to everything in an agent's responses that a user can choose. */
import { readAll } from "../../src/client/http/http-client.ts";
import type { TransportOpener } from "../../src/client/http/transport.ts";

const escapeSequence = "\u001B[2J";
/** Has no space, so that it can be a word of a command line. */
export const hostileText = `${escapeSequence}\nFORGED`;
export const forgedLine = /^\s*FORGED/mu;

const textField =
  /(?:Name|Node|Service|ServiceID|CheckID|Key|Prefix|Description|Notes|Output|Reason|Author|Address|Error|Selector|Peer|Text|Detail|Summary|Message|Subject)s?$|^(?:Tags|Meta|From)$/u;
/** Matches a member whose value is a string, or a list of strings. */
const member = /"(\w+)":\s*("(?:[^"\\]|\\.)*"|\[\s*(?:"(?:[^"\\]|\\.)*",?\s*)+\])/gu;
const suffix = JSON.stringify(hostileText).slice(1);

/** A value may have lines of its own, so it only gets the escape sequence. */
function withHostileText(json: string): string {
  return json.replace(member, (whole, name: string, value: string) => {
    if (name === "Value" && /^"(?:[\w+/=]{4})+"$/u.test(value)) return `"Value":"${btoa(escapeSequence)}"`;
    if (!textField.test(name)) return whole;
    return `"${name}":${value.replaceAll(/("(?:[^"\\]|\\.)+)"/gu, (_, text: string) => text + suffix)}`;
  });
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** Removes the text again from the targets of later requests. */
export function hostileTransports(opener: TransportOpener): TransportOpener {
  return {
    open: (endpoint, tls) => {
      const transport = opener.open(endpoint, tls);
      return {
        close: () => transport.close(),
        send: async (request) => {
          const target = request.target.replaceAll(/%1B(?:%5B|\[)2J%0AFORGED/gu, "");
          const reply = await transport.send({ ...request, target });
          if (reply.header("content-type") !== "application/json") return reply;
          const bytes = Buffer.from(await readAll(reply.body));
          const json =
            reply.header("content-encoding") === "gzip" ? Buffer.from(Bun.gunzipSync(bytes)) : bytes;
          return {
            status: reply.status,
            header: (name) => (/^content-(?:length|encoding)$/u.test(name) ? undefined : reply.header(name)),
            body: once(Buffer.from(withHostileText(json.toString()))),
          };
        },
      };
    },
  };
}
