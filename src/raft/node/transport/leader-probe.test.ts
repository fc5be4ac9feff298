import { expect, test, mock } from "bun:test";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { serverId } from "../../core/entry.ts";
import { appendFrom, configurationOf, preVoteFrom } from "../../core/testing/cluster.ts";
import { openNetEnd } from "../testing/net-end.ts";
import { probeLeader, type LeaderProbeDeps } from "./leader-probe.ts";
import { decodeRequest, encodeRequest } from "./message-codec.ts";
import { systemNet } from "../../../runtime/net/system-net.ts";
import { until } from "../../../runtime/testing/until.ts";

const id = serverId("n2");
const status = { leader: { id, address: "n2:8300" }, configuration: configurationOf("n1", "n2", "n3") };

/** Lists the times of the dials, which fail with `errnos`, and the report. The leader is replaced after 100 ms. */
async function probe(errnos: string[], deps: Partial<LeaderProbeDeps> = {}): Promise<string> {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const events: unknown[] = [];
  const watch = {
    status: () => (clock.monotonicMs() - startMs < 100 ? status : { ...status, leader: undefined }),
    refused: (by: string) => void events.push(by),
  };
  const dial = (): Promise<never> => {
    events.push(clock.monotonicMs() - startMs);
    return Promise.reject(
      new NetworkError("", { errno: errnos.shift() ?? "", address: "", cause: undefined }),
    );
  };
  void probeLeader(
    { clock, watch, dial, isConnected: () => false, ...deps },
    id,
    new AbortController().signal,
  );
  await clock.pass(1_000);
  return events.join(" ");
}

test("only a refusal counts, and dials back off until the leader is replaced", async () => {
  expect(await probe(["ECONNRESET", "ECONNREFUSED"])).toBe("0 10 n2");
  expect(await probe(["ECONNRESET", "ETIMEDOUT", "CERT_HAS_EXPIRED"])).toBe("0 10 30 70");
});

test("there is no dial beside a Consul voter, or while the leader has a connection", async () => {
  expect(await probe([], { lacksPreVote: (voter) => voter === "n3" })).toBe("");
  expect(await probe([], { isConnected: () => true })).toBe("");
});

test("a transport reports a leader whose sockets have closed", async () => {
  await using follower = await openNetEnd({ resolveAddress: (): string => leader.address });
  const leader = await openNetEnd();
  const refusal = Promise.withResolvers<string>();
  const reply = async () => ({ kind: "error", error: "ignored" }) as const;
  follower.transport.serve(
    { request: reply, snapshot: reply },
    { status: () => status, refused: refusal.resolve },
  );
  const to = { id: serverId("n1"), address: follower.address, lane: "control", timeoutMs: 30_000 } as const;
  await leader.transport.send(to, appendFrom({ term: 2 }));
  await leader[Symbol.asyncDispose]();
  expect(await refusal.promise).toBe(id);
});

test.each([
  { ...appendFrom({ term: 2 }), repairId: 0 },
  { ...appendFrom({ term: 2 }), repairId: 0, commitHint: 7 as never },
  preVoteFrom({ term: 2, last: [1, 1] }),
])("$kind carries the lease", (plain) => {
  const message = { ...plain, leaseMs: 500 };
  expect(decodeRequest(message.kind, encodeRequest(message).subarray(1))).toEqual(message);
});

test("the probe of the leader goes on when another peer's connection closes", async () => {
  const clock = new ManualClock();
  const errnos = ["ECONNRESET", "ECONNREFUSED"];
  const connect = () =>
    Promise.reject(new NetworkError("", { errno: errnos.shift() ?? "", address: "", cause: undefined }));
  await using follower = await openNetEnd({ clock, net: { ...systemNet, connect } });
  const refused = mock();
  const reply = async () => ({ kind: "error", error: "ignored" }) as const;
  follower.transport.serve({ request: reply, snapshot: reply }, { status: () => status, refused });
  const to = { id: serverId("n1"), address: follower.address, lane: "control", timeoutMs: 30_000 } as const;
  for (const from of ["n2", "n3"]) {
    const peer = await openNetEnd();
    await peer.transport.send(to, appendFrom({ term: 2, from }));
    await peer[Symbol.asyncDispose]();
    await until("the connection is closed", () => follower.connections.size === 0);
  }
  await clock.pass(100);
  expect(refused.mock.calls).toEqual([[id]]);
});
