/** A fake name server. As a program, it serves port 53 on the addresses of `nameServers`. */
import { createSocket, type Socket } from "node:dgram";
import { decode, encode } from "dns-packet";

const rcodes = { good: 0, SERVFAIL: 2, REFUSED: 5, silent: undefined, slow: 0, public: 0 } as const;
export const nameServers = {
  good: "127.0.0.53",
  SERVFAIL: "127.0.0.54",
  REFUSED: "127.0.0.55",
  silent: "127.0.0.56",
  slow: "127.0.0.58",
  public: "127.0.0.59",
};
type Kind = keyof typeof rcodes;

/** A good or slow server resolves the names below `example.test` to 127.0.0.1, and a public one to 127.0.0.99. */
export async function serveNames(kind: Kind, at = { address: "127.0.0.1", port: 0 }): Promise<Socket> {
  const socket = createSocket("udp4").on("message", (bytes, from) => {
    const { id, questions = [] } = decode(bytes);
    const { name = "", type } = questions[0] ?? {};
    const rcode = rcodes[kind] === 0 && !name.endsWith(".example.test") ? 3 : rcodes[kind];
    if (rcode === undefined) return;
    const data = kind === "public" ? "127.0.0.99" : "127.0.0.1";
    const answers = rcode === 0 && type === "A" ? [{ name, type, data }] : [];
    const response = encode({ id, type: "response", flags: 0x180 | rcode, questions, answers });
    const reply = (): void => socket.send(response, from.port, from.address);
    if (kind === "slow") setTimeout(reply, 450);
    else reply();
  });
  await new Promise<void>((resolve) => socket.bind(at, resolve));
  return socket;
}

if (import.meta.main) {
  for (const [kind, address] of Object.entries(nameServers))
    await serveNames(kind as Kind, { address, port: 53 });
  await Bun.write("serving", "");
}
