import { describe, expect, test } from "bun:test";
import { dnsType } from "../wire/dns/message.ts";
import { decodeMessage } from "../wire/dns/decode.ts";
import { RpcError, type Rpc } from "../wire/rpc/method.ts";
import { resolverFixture, Catalog, slow } from "./testing/catalog.ts";

interface Received {
  readonly ServiceName: string;
  readonly PeerName: string;
  readonly Datacenter: string;
  readonly AllowStale: boolean;
}

/** Fake server with virtual IPs for the local `web` and for `web` imported from peer `p1`. */
function world(): {
  readonly asked: Received[];
  answer(name: string, type?: number): Promise<ReturnType<typeof decodeMessage>>;
} {
  const asked: Received[] = [];
  const rpc: Rpc = {
    call: async ({ name }, request) => {
      if (name !== "Catalog.VirtualIPForService") throw new RpcError(name);
      const { ServiceName, PeerName, Datacenter, AllowStale } = request as Received;
      asked.push({ ServiceName, PeerName, Datacenter, AllowStale });
      if (ServiceName === "broken") throw new RpcError("boom");
      const addresses: Readonly<Record<string, string>> = { "web/": "240.0.0.7", "web/p1": "240.0.0.8" };
      return (addresses[`${ServiceName}/${PeerName}`] ?? "") as never;
    },
  };
  const local = resolverFixture(new Catalog([]), { nodeTtlMs: 9_000 }, { rpc: () => rpc });
  return {
    asked,
    answer: async (name, type = dnsType.A) => decodeMessage(await slow(local, { name, type })),
  };
}

describe("virtual IPs", () => {
  test.each([
    { name: "web.virtual.consul.", owner: "web.virtual.consul." },
    { name: "WEB.Virtual.CONSUL.", owner: "web.virtual.CONSUL." },
    { name: "any.web.virtual.consul.", owner: "any.web.virtual.consul." },
    { name: "web.virtual.dc9.dc.consul.", owner: "web.virtual.dc9.dc.consul." },
    { name: "web.virtual.alt.example.", owner: "web.virtual.alt.example." },
  ])("are read from the local leader: $name", async ({ name, owner }) => {
    const { asked, answer } = world();
    for (const type of [dnsType.A, dnsType.AAAA, dnsType.SRV]) {
      const { rcode, answers } = await answer(name, type);
      expect(rcode).toBe(0);
      expect(answers).toEqual([
        { name: owner, ttl: 9, data: { kind: "A", address: Uint8Array.of(240, 0, 0, 7) } },
      ]);
    }
    expect(asked[0]).toEqual({ ServiceName: "web", PeerName: "", Datacenter: "", AllowStale: false });
  });

  test.each(["web.virtual.p1.peer.consul.", "web.virtual.p1.consul."])(
    "resolve for services imported from a peer: %s",
    async (name) => {
      const { answers } = await world().answer(name);
      expect(answers).toMatchObject([{ name, data: { address: Uint8Array.of(240, 0, 0, 8) } }]);
    },
  );

  test.each([
    { what: "a service without one", name: "gone.virtual.consul.", code: 0, calls: 1 },
    { what: "an unknown peer", name: "web.virtual.p2.peer.consul.", code: 0, calls: 1 },
    { what: "a datacenter in the place of a peer", name: "web.virtual.dc1.consul.", code: 0, calls: 1 },
    { what: "no name at all", name: "web.virtual.a.b.c.consul.", code: 3, calls: 0 },
    { what: "a server that fails", name: "broken.virtual.consul.", code: 2, calls: 1 },
  ])("are absent for $what", async ({ name, code, calls }) => {
    const { asked, answer } = world();
    const { rcode, answers } = await answer(name);
    expect([rcode, answers.length, asked.length]).toEqual([code, 0, calls]);
  });
});
