/** Program of an HTTP thread: serves the sockets that the main thread hands over. */
import type { Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import { Retention } from "../../../lib/retention/retention.ts";
import { must } from "../../../lib/assert.ts";
import { attachSocket, detachSocket } from "../../net/socket-handoff.ts";
import { BatchPort } from "./batch-port.ts";
import type { ListenerTls } from "../../tls/listener-tls.ts";
import { isHttp2, type Channel } from "../channel.ts";
import { HttpConnections } from "../connections.ts";
import { Forwarder } from "./forwarder.ts";
import { LoadMeter } from "./load-meter.ts";
import type { ThreadData, ToMain, ToThread } from "./messages.ts";
import { peerHost } from "../../../lib/net.ts";

/** Lets the event loop see the sockets that clients have closed. */
const syncMs = 2;
/** A thread has its own heap, and retains only repeated responses. */
const retainedBytesMax = 16 * 1024 * 1024;

const { limits, permitWords, loadWords, adopted } = workerData as ThreadData;
const port = new BatchPort<ToMain, ToThread>(must(parentPort ?? undefined, "this must be a thread"), receive);
const send = (message: ToMain): void => port.send(message);
const load = new LoadMeter(loadWords);
const forwarders = new Map<number, Forwarder>();
let connectionCount = 0;
let certificate: ListenerTls | undefined;

const connections = new HttpConnections(limits, {
  refused: (reason) => send(["refused", reason]),
  retention: new Retention(retainedBytesMax),
  permitWords: permitWords && (() => permitWords),
});
const handshake = connections.handshakes(
  {
    tls: async () => must(certificate, "the certificate must precede a TLS socket"),
    refused: (from, reason) => send(["refusedTls", from, reason]),
  },
  openChannel,
);

function receive(message: ToThread): void {
  if (message[0] === "certificate") [, certificate] = message;
  else if (message[0] === "adopt") adopt(message);
  else if (message[0] === "close") void connections.close().then(() => send(["stopped"]));
  else if (message[0] === "sync") setTimeout(() => send(["synced"]), syncMs);
  // The connection may have closed meanwhile.
  else forwarders.get(message[1])?.receive(message);
}

function adopt([, number, fd, isTls, received]: Extract<ToThread, { 0: "adopt" }>): void {
  Atomics.store(adopted, 0, number);
  const socket = attachSocket(fd);
  let isReturned = false;
  socket.on("close", () => {
    if (!isReturned) send(["released", number]);
  });
  if (isTls) return handshake(socket);
  const giveBack = (bytes: Uint8Array): boolean => {
    isReturned = true;
    const detached = detachSocket(socket);
    if (detached === undefined) isReturned = false;
    else send(["returned", number, detached, bytes]);
    return isReturned;
  };
  connections.serve(socket, openChannel(socket, giveBack), received);
}

function openChannel(socket: Socket, giveBack?: (bytes: Uint8Array) => boolean): Channel {
  const id = (connectionCount += 1);
  const forwarder = new Forwarder(id, send);
  const count = load.connection();
  forwarders.set(id, forwarder);
  send(["opened", id, peerHost(socket.remoteAddress), socket.remotePort, isHttp2(socket)]);
  return {
    app: (request) => forwarder.forward(request),
    close: () => {
      forwarders.delete(id);
      send(["closed", id]);
    },
    divert: (bytes) => {
      count();
      return !load.isBusy && giveBack?.(bytes) === true;
    },
  };
}

send(["ready"]);
