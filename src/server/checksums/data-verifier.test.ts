import { expect, test } from "bun:test";
import { LogChains } from "../../domain/checksums/log-checksums.ts";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { encodeCommand } from "../../fsm/propose.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { kvs } from "../../state/kv/tables.ts";
import { recordLockDelay } from "../../state/locks/lock-delays.ts";
import { StateStore } from "../../state/store/store.ts";
import { allowAll } from "../../acl/authorizer.ts";
import type { Verification } from "../../wire/checksums/structs.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { serverTokenKey } from "../acl/local-access.ts";
import { InstantConsensus, testContext, testPool } from "../testing/kit.ts";
import { DataVerifier } from "./data-verifier.ts";
import { StateCheckpoints } from "./state-checkpoints.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const names = ["a", "b", "c"];
const entry = (Key: string, text: string) =>
  DirEntry.make({ Key: Key as ByteString, Value: Buffer.from(text) });
const set = (key: string, text: string) =>
  encodeCommand(kvsCommand, KVSRequest.make({ Op: "set", DirEnt: entry(key, text) }));

/** Three servers that apply one log, with `a` as the leader. */
function cluster({ releaseOfC = "1", levelOfC = "11", hasAcls = false, startedEmpty = false } = {}) {
  const clock = new ManualClock();
  const frozen = new Set<string>();
  const [template] = testPool.members();
  const members = names.map((name, at) => ({
    ...template!,
    name,
    address: `10.0.0.${at + 1}`,
    tags: { ...template!.tags, id: name, ft_proconsul: name === "c" ? levelOfC : "11" },
  }));
  const roles = { leader: "a" };
  let index = 0;
  const commit = (command: Uint8Array, atC = command): unknown => {
    index += 1;
    return servers.map(({ name, fsm, chains }) => {
      const data = name === "c" ? atC : command;
      chains.add({ index, term: 2, data });
      return fsm.apply(index, data);
    })[0];
  };
  const peers = names.map((id) => ({ id, address: id, voter: true }));
  const consensus = new InstantConsensus(
    { apply: (_index: number, command: Uint8Array) => commit(command) } as never,
    peers,
  );
  const handle = (name: string, method: string, request: unknown): Promise<never> => {
    const { verifier, context } = servers[names.indexOf(name)]!;
    const found = verifier.endpoints.find((one) => one.method.name === method)!;
    const caller = { authorizer: allowAll, signal: undefined, job: untimedSlicer(), scope: context.store };
    return frozen.has(name)
      ? new Promise(() => {})
      : (found.handle(context, request as never, caller) as Promise<never>);
  };
  const servers = names.map((name) => {
    const store = new StateStore();
    const fsm = stateMachine(store);
    const checkpoints = new StateCheckpoints(clock);
    fsm.onCheckpoint(checkpoints);
    const chains = new LogChains({ index: 0, term: 0 });
    const seen = { gauge: -1, errors: 0 };
    const own = new InstantConsensus({
      apply: (_index: number, command: Uint8Array) => commit(command),
    } as never);
    own.status = () => ({
      ...consensus.status(),
      role: name === roles.leader ? "leader" : "follower",
      lastIndex: chains.stored().at(-1)?.Index ?? Number(!startedEmpty),
    });
    const base = testContext(store, own);
    const settings = { ...base.settings, nodeId: name, nodeName: name };
    const context = { ...base, settings, ...(hasAcls && { access: {} as never }) };
    const verifier: DataVerifier = new DataVerifier({
      ...context,
      clock,
      pool: { ...testPool, members: () => members, servers: () => members },
      metrics: { ...noMetrics, gauge: (_name, value) => void (seen.gauge = value) },
      log: { ...silentLog, error: () => void (seen.errors += 1) },
      release: name === "c" ? releaseOfC : "1",
      checkpoints,
      logChecksums: () => chains.all(),
      call: (server, { method, request }) => handle(server.name, method.name, request),
    });
    return { name, store, fsm, chains, verifier, context, seen };
  });
  commit(set("k", "1"));
  const verify = async (): Promise<Verification> => {
    const result = handle("a", "Operator.Verify", {});
    await clock.pass(6_000);
    return result;
  };
  const gauges = async (): Promise<number[]> => {
    await clock.pass(20_000);
    return servers.map(({ seen }) => seen.gauge);
  };
  return { servers, c: servers[2]!, frozen, roles, peers, consensus, commit, verify, gauges, handle };
}

test("equal servers pass", async () => {
  const { verify, gauges } = cluster();
  const equal = { LogEqualThrough: 2, StateIndex: 2, StateDifferences: [], Error: "" };
  expect(await verify()).toMatchObject({ Status: "passing", Index: 2, Servers: [equal, equal] });
  expect(await gauges()).toEqual([0, 0, 0]);
});

test("another entry shows on both sides without a request, is logged once, and changes no data", async () => {
  const { servers, c, commit, gauges, frozen, consensus } = cluster();
  commit(set("k", "2"), set("k", "3"));
  expect(await gauges()).toEqual([1, 1, 2]);
  frozen.add("c");
  expect(await gauges()).toEqual([1, 1, 2]);
  expect(servers.map(({ seen }) => seen.errors)).toEqual([1, 1, 2]);
  expect(Buffer.from(kvs.get(c.store, "k")!.Value!).toString()).toBe("3");
  await consensus.removeServer("c");
  expect((await gauges()).slice(0, 2)).toEqual([0, 0]);
});

test("a row that changed outside the log is named by its table, and reported until the states are equal again", async () => {
  const { servers, c, verify, gauges } = cluster();
  kvs.put(c.store, 1, { ...kvs.get(c.store, "k")!, Value: Buffer.from("other") });
  expect(await gauges()).toEqual([0, 0, 0]);
  const { Status, Servers } = await verify();
  expect([Status, Servers?.[0]?.StateDifferences]).toEqual(["critical", []]);
  expect(Servers?.[1]).toMatchObject({
    LogDiffersFrom: 0,
    StateDifferences: [{ Table: "kvs", IsOptional: false, Records: 1, OwnRecords: 1 }],
  });
  expect(await gauges()).toEqual([1, 1, 2]);
  c.fsm.restore(Buffer.concat([...servers[0]!.fsm.snapshot()]));
  expect(await gauges()).toEqual([1, 1, 0]);
  expect((await verify()).Status).toBe("passing");
  expect(await gauges()).toEqual([0, 0, 0]);
});

test("a difference of the state ends without another verification once an emptied server has a new one", async () => {
  const { servers, c, verify, gauges } = cluster({ startedEmpty: true });
  kvs.put(c.store, 1, entry("other", "1"));
  await verify();
  expect(await gauges()).toEqual([1, 1, 2]);

  c.fsm.restore(Buffer.concat([...servers[0]!.fsm.snapshot()]));
  expect(await gauges()).toEqual([0, 0, 0]);
});

test("a difference in a table that older servers drop is no mismatch", async () => {
  const { c, verify, gauges } = cluster();
  recordLockDelay(c.store, { Key: "k" as ByteString, Time: 1, DelayMs: 1 });
  expect(await verify()).toMatchObject({
    Status: "passing",
    Servers: [{ StateDifferences: [] }, { StateDifferences: [{ Table: "lock-delays", IsOptional: true }] }],
  });
  expect(await gauges()).toEqual([0, 0, 0]);
});

test.each([
  ["it runs another release (2)", { releaseOfC: "2" }, false],
  ["it runs Consul", { levelOfC: "10" }, false],
  ["no response within 5s", {}, true],
])("the state is not compared if %s", async (Error, options, isFrozen) => {
  const { c, verify, gauges, frozen } = cluster(options);
  kvs.put(c.store, 1, entry("other", "1"));
  if (isFrozen) frozen.add("c");
  expect(await verify()).toMatchObject({
    Status: "warning",
    Servers: [{ StateIndex: 2 }, { StateIndex: 0, Error }],
  });
  expect(await gauges()).toEqual([0, 0, 0]);
});

test("the states are those at the checkpoint, whatever is written meanwhile", async () => {
  const { c, commit, verify } = cluster();
  const result = verify();
  commit(set("k", "2"));
  kvs.put(c.store, 3, entry("other", "1"));
  expect((await result).Status).toBe("passing");
});

/** Every server has applied index 2, and has the token of index 1, except that `c` has `tokenOfC` from `indexOfC`. */
function clusterWithTokens(tokenOfC: string, indexOfC = 1) {
  const made = cluster({ hasAcls: true });
  for (const text of ["2", "3"]) void made.consensus.propose(set("k", text));
  for (const { store } of made.servers) setSystemMetadata(store, 1, { Key: serverTokenKey, Value: "token" });
  setSystemMetadata(made.c.store, indexOfC, { Key: serverTokenKey, Value: tokenOfC });
  return made;
}

test("with ACLs, only the server's own token reads its checksums", async () => {
  const read = (from: ReturnType<typeof cluster>, Token: string) =>
    from.handle("a", "Status.Checksums", { StateIndex: 0, Token });
  const made = clusterWithTokens("token");
  expect((await made.verify()).Status).toBe("passing");
  const withheld = { Log: null, State: null };
  for (const token of ["", "other"]) expect(await read(made, token)).toMatchObject(withheld);
  expect(await read(cluster({ hasAcls: true }), "")).toMatchObject(withheld);
});

test("servers that hold different tokens at one index report a mismatch", async () => {
  const { verify, gauges } = clusterWithTokens("other", 2);
  expect(await gauges()).toEqual([1, 1, 2]);
  expect(await verify()).toMatchObject({
    Status: "critical",
    Servers: [{ LogDiffersFrom: 0 }, { LogDiffersFrom: 1, LogDiffersThrough: 2 }],
  });
});

test("a token that the others have not applied yet is no mismatch", async () => {
  const { verify, gauges } = clusterWithTokens("next", 9);
  expect(await gauges()).toEqual([0, 0, 0]);
  expect((await verify()).Status).toBe("warning");
});

/** Gives `c` entries that no other server has, and with ACLs a token that the others never held at its indexes. */
function withLongerLog(hasAcls: boolean) {
  const made = hasAcls ? clusterWithTokens("other", 900) : cluster();
  const add = (chains: LogChains, term: number, count: number): void => {
    for (let left = count; left > 0; left -= 1) {
      chains.add({ index: chains.stored().at(-1)!.Index + 1, term, data: set("k", "same") });
    }
  };
  for (const { name, chains } of made.servers) add(chains, 2, name === "c" ? 9 : 2);
  return { ...made, add };
}

test.each([false, true])(
  "a server that is ahead of its term's leader differs (ACLs: %p)",
  async (hasAcls) => {
    const { gauges, roles, servers } = withLongerLog(hasAcls);
    expect(await gauges()).toEqual([1, 0, 1]);

    // Without the leader, the logs are equal as far as they can be compared.
    roles.leader = "";
    expect(await gauges()).toEqual([1, 0, 1]);
    expect(servers.map(({ seen }) => seen.errors)).toEqual([1, 0, 1]);
  },
);

test.each([false, true])(
  "a later term at a lower index differs without a leader (ACLs: %p)",
  async (hasAcls) => {
    const { gauges, roles, servers, add } = withLongerLog(hasAcls);
    roles.leader = "";
    expect(await gauges()).toEqual([0, 0, 0]);

    add(servers[1]!.chains, 3, 1);
    expect(await gauges()).toEqual([0, 1, 1]);
  },
);

test("a mismatch ends once the logs are equal past it", async () => {
  const { gauges, servers, add } = withLongerLog(false);
  expect(await gauges()).toEqual([1, 0, 1]);

  for (const { chains } of servers.slice(0, 2)) add(chains, 2, 7);
  expect(await gauges()).toEqual([0, 0, 0]);
});

test("one peer can be compared at once, and a stranger never differs", async () => {
  const { servers, commit } = cluster();
  commit(set("k", "2"), set("k", "3"));
  const { verifier, seen } = servers[0]!;

  const answers = await Promise.all(["b", "c", "x"].map((id) => verifier.differsFrom(id)));
  expect([answers, seen.gauge]).toEqual([[false, true, false], 1]);
});
