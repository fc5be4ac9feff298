/**
 * The floor of `bench/beside-etcd.ts`: the socket reads and writes of one agent for the same client, and nothing else.
 * It has no log, no replication and one value. Prints its address.
 */
import type { Socket } from "bun";

type Client = Socket<{ unread: string }>;

const date = new Date().toUTCString();
const respond = (body: string, headers = ""): Buffer =>
  Buffer.from(
    `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nVary: Accept-Encoding\r\nX-Consul-Default-Acl-Policy: allow\r\n${headers}Date: ${date}\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
const written = respond("true");
const waiting = new Set<Client>();
let index = 1;
let value = "";
let rendered: Buffer | undefined;

function renderEntry(): Buffer {
  return (rendered ??= respond(
    `[{"LockIndex":0,"Key":"app/watched","Flags":0,"Value":"${btoa(value)}","CreateIndex":1,"ModifyIndex":${index}}]`,
    `X-Consul-Index: ${index}\r\nX-Consul-Knownleader: true\r\nX-Consul-Lastcontact: 0\r\nX-Consul-Query-Backend: blocking-query\r\n`,
  ));
}

/** Returns false if the request is incomplete. */
function serve(client: Client, request: string): boolean {
  const headLength = request.indexOf("\r\n\r\n");
  if (headLength < 0) return false;
  if (request.startsWith("GET")) {
    if (Number(/index=(\d+)/u.exec(request)?.[1]) === index) waiting.add(client);
    else client.write(renderEntry());
    return true;
  }
  const body = request.slice(headLength + 4);
  if (body.length < Number(/content-length: (\d+)/iu.exec(request)?.[1])) return false;
  [index, value, rendered] = [index + 1, body, undefined];
  client.write(written);
  for (const watcher of waiting) watcher.write(renderEntry());
  waiting.clear();
  return true;
}

const { port } = Bun.listen<Client["data"]>({
  hostname: "127.0.0.1",
  port: 0,
  socket: {
    open: (client) => void (client.data = { unread: "" }),
    close: (client) => void waiting.delete(client),
    data: (client, bytes) => {
      const request = client.data.unread + bytes.toString("latin1");
      client.data.unread = serve(client, request) ? "" : request;
    },
  },
});
console.log(`127.0.0.1:${port}`);
