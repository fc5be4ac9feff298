import { expect, test } from "bun:test";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";
import { messageOf } from "../../lib/errors.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { RaftStats, statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotResponse } from "../../wire/structs/snapshot.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import type { Connection } from "../../lib/net.ts";
import { RpcPool, serverPoolOptions } from "../rpc-pool.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";
import { SnapshotClient } from "./snapshot-client.ts";

const leader = "0";
const follower = "12ms";
const failure = "failure";
const savingMs = 5_000;

/** `contacts` are the successive results of `Status.RaftStats`. The last one repeats. */
async function startConsul(forwards: boolean, contacts: readonly string[]) {
  let pollCount = 0;
  const stats = testMethod(statusRaftStats, async () => {
    const LastContact = contacts[pollCount] ?? contacts.at(-1) ?? failure;
    pollCount += 1;
    if (LastContact === failure) throw new RpcError(failure);
    return RaftStats.make({ LastContact });
  });
  const { network, net, clock, server } = await startTestRpcServer({ methods: [stats] });

  /** Responds only after EOF if it forwards. Otherwise, it resets a connection that has an unread close alert. */
  const serve = (connection: Connection): void => {
    const respond = (): void => {
      connection.write(encodeMsgpack(SnapshotResponse, SnapshotResponse.make({})));
      connection.write(Buffer.from("archive"));
      connection.end();
    };
    connection.handle({
      data: () => undefined,
      ended: () => (forwards ? respond() : connection.reset?.()),
      closed: () => undefined,
    });
    if (!forwards) clock.after(savingMs, respond);
  };
  const snapshots = { host: "10.0.0.3", port: 8300 };
  await network.host(snapshots.host).listen(snapshots, serve);

  const pool = new RpcPool(
    {
      net,
      clock,
      byName: (_, type, timeoutMs) =>
        type === rpcType.snapshot ? net.connect(snapshots, { timeoutMs }) : undefined,
    },
    serverPoolOptions,
  );
  const client = new SnapshotClient({ pool, clock, silenceMs: 2 * savingMs });
  return { client, clock, server: { ...server, datacenter: "dc1" }, pollCount: () => pollCount };
}

test.each([
  { name: "a follower", forwards: true, contacts: [follower], polls: 1 },
  { name: "a leader that steps down", forwards: true, contacts: [leader, follower], polls: 2 },
  { name: "a follower whose first poll fails", forwards: true, contacts: [failure, follower], polls: 2 },
  { name: "a leader, for another datacenter", forwards: true, datacenter: "dc2", polls: 0 },
  {
    name: "any server, stale for another datacenter",
    forwards: true,
    datacenter: "dc2",
    stale: true,
    polls: 0,
  },
  { name: "a leader", forwards: false, contacts: [leader], polls: 5 },
  { name: "a leader whose polls fail", forwards: false, contacts: [failure], polls: 5 },
  { name: "a follower, stale", forwards: false, contacts: [follower], stale: true, polls: 0 },
  { name: "a Proconsul follower", forwards: false, contacts: [follower], featureLevel: 1, polls: 0 },
])("a save at $name half-closes only if the server waits for that", async (row) => {
  const { forwards, contacts = [leader], datacenter = "dc1", stale = false, featureLevel = 0 } = row;
  const { client, clock, server, pollCount } = await startConsul(forwards, contacts);

  const saving = client
    .save({ ...server, featureLevel }, { datacenter, allowStale: stale })
    .then(async ({ archive }) => Buffer.from(await collectBytes(archive)).toString())
    .catch(messageOf);
  await clock.pass(4 * savingMs);

  expect([await saving, pollCount()]).toEqual(["archive", row.polls]);
});
