/** Cached answers on a client agent, which must revalidate them with the servers. */
import { describe, expect, test } from "bun:test";
import { SharedRpc } from "../../agent/cache/shared-rpc.ts";
import type { Clock } from "../../lib/clock.ts";
import { decodeMessage } from "../../wire/dns/decode.ts";
import { encodeMessage } from "../../wire/dns/encode.ts";
import { dnsType, rcode } from "../../wire/dns/message.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  resolverFixture,
  Catalog,
  instance,
  question,
  quick,
  slow,
  type ResolverFixture,
  type TestQuery,
} from "../testing/catalog.ts";

const web: TestQuery = { name: "web.service.consul.", type: dnsType.A };

/** Fake remote servers: no synchronous reads, and responses carry an index. */
class Servers {
  readonly catalog: Catalog;
  callCount = 0;
  index = 10;
  lastContactNs = 0;
  isDown = false;
  readonly #deferred: (() => void)[] = [];

  constructor(count: number) {
    this.catalog = new Catalog(Array.from({ length: count }, (_, index) => instance(index)));
  }

  rpc(clock: Clock): Rpc {
    const calls: Rpc = {
      call: async (method, request) => {
        this.callCount += 1;
        if (this.isDown) throw new RpcError("no servers");
        const reply = await this.catalog.rpc.call(method, request);
        return { ...reply, Index: this.index, LastContact: this.lastContactNs };
      },
    };
    return new SharedRpc({ rpc: calls, clock, defer: (run) => void this.#deferred.push(run) });
  }

  endTurn(): void {
    for (const run of this.#deferred.splice(0)) run();
  }
}

function client(servers: Servers, settings: Parameters<typeof resolverFixture>[1] = {}): ResolverFixture {
  return resolverFixture(servers.catalog, settings, { rpc: (clock) => servers.rpc(clock) });
}

/** Sends a query, runs deferred work, and reports whether the cache answered. */
async function ask(
  local: ResolverFixture,
  servers: Servers,
): Promise<{ readonly isPlanned: boolean; readonly count: number; readonly code: number }> {
  const request = question(web);
  const bytes = encodeMessage(request, { compress: false });
  const reply = await local.resolver.answer(request, bytes, { network: "udp", address: "192.0.2.1" });
  servers.endTurn();
  const answer = reply.kind === "bytes" ? decodeMessage(reply.bytes) : reply.message;
  return { isPlanned: reply.kind === "bytes", count: answer.answers.length, code: answer.rcode };
}

describe("cached answers on a client agent", () => {
  test("stay valid while servers return the same index", async () => {
    const servers = new Servers(40);
    const local = client(servers);
    const planned: boolean[] = [];
    for (let round = 0; round < 4; round += 1) planned.push((await ask(local, servers)).isPlanned);
    expect(planned).toEqual([false, false, true, true]);
    expect(servers.callCount).toBe(4);
    servers.catalog.change([instance(7)]);
    servers.index += 1;
    expect(await ask(local, servers)).toEqual({ isPlanned: false, count: 1, code: 0 });
    // One RPC: the response that invalidated the entry also built the next one.
    expect(servers.callCount).toBe(5);
    expect(await ask(local, servers)).toEqual({ isPlanned: true, count: 1, code: 0 });
  });

  test("are never served without revalidation", async () => {
    const servers = new Servers(2);
    const local = client(servers);
    for (let round = 0; round < 3; round += 1) await ask(local, servers);
    expect(quick(local, web)).toBeUndefined();
    const before = servers.callCount;
    await ask(local, servers);
    expect(servers.callCount).toBe(before + 1);
  });

  test("share one RPC among concurrent queries", async () => {
    const servers = new Servers(40);
    const local = client(servers);
    for (let round = 0; round < 2; round += 1) await ask(local, servers);
    const before = servers.callCount;
    const answers = await Promise.all(Array.from({ length: 50 }, () => slow(local, web)));
    expect(servers.callCount).toBe(before + 1);
    for (const answer of answers) expect(answer[7]).toBe(3);
  });

  test("are bypassed when the server exceeds max_stale", async () => {
    const servers = new Servers(2);
    const local = client(servers, { maxStaleMs: 5 });
    for (let round = 0; round < 3; round += 1) await ask(local, servers);
    const before = servers.callCount;
    servers.lastContactNs = 6e6;
    expect(await ask(local, servers)).toEqual({ isPlanned: false, count: 2, code: 0 });
    // One RPC to a follower, then one to the leader.
    expect(servers.callCount).toBe(before + 2);
  });

  test("are not served when the servers are down", async () => {
    const servers = new Servers(2);
    const local = client(servers);
    for (let round = 0; round < 3; round += 1) await ask(local, servers);
    servers.isDown = true;
    expect(await ask(local, servers)).toEqual({ isPlanned: false, count: 0, code: rcode.serverFailure });
  });
});
