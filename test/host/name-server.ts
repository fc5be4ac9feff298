/** A fake name server. As a program, it serves port 53 on the addresses of `nameServers`. */
import { createSocket, type Socket } from "node:dgram";
import { decode, encode } from "dns-packet";

const rcodes = { good: 0, SERVFAIL: 2, REFUSED: 5, silent: undefined } as const;
export const nameServers = {
  good: "127.0.0.53",
  SERVFAIL: "127.0.0.54",
  REFUSED: "127.0.0.55",
  silent: "127.0.0.56",
};
type Kind = keyof typeof rcodes;

/** A good server resolves the names below `example.test` to 127.0.0.1. */
export async function serveNames(kind: Kind, at = { address: "127.0.0.1", port: 0 }): Promise<Socket> {
  const socket = createSocket("udp4").on("message", (bytes, from) => {
    const { id, questions = [] } = decode(bytes);
    const { name = "", type } = questions[0] ?? {};
    const rcode = kind === "good" && !name.endsWith(".example.test") ? 3 : rcodes[kind];
    if (rcode === undefined) return;
    const answers = rcode === 0 && type === "A" ? [{ name, type, data: "127.0.0.1" }] : [];
    socket.send(
      encode({ id, type: "response", flags: 0x180 | rcode, questions, answers }),
      from.port,
      from.address,
    );
  });
  await new Promise<void>((resolve) => socket.bind(at, resolve));
  return socket;
}

if (import.meta.main) {
  for (const [kind, address] of Object.entries(nameServers))
    await serveNames(kind as Kind, { address, port: 53 });
  await Bun.write("serving", "");
}
