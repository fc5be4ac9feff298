/** The data of the federation scenario, and the reads of it that a client agent in dc1 sends. */
import { utf8ByteString } from "../../../src/lib/bytes/byte-string.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import { catalogRegister, kvsApply, kvsGet } from "../../../src/wire/rpc/methods.ts";
import { preparedQueryApply, preparedQueryExecute } from "../../../src/wire/rpc/prepared-query-methods.ts";
import { NodeService } from "../../../src/wire/definitions/service.ts";
import { RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { PreparedQuery } from "../../../src/wire/structs/prepared-query.ts";
import type { TimedRead } from "../../histories/availability.ts";

const Key = utf8ByteString("key");
/** Failover datacenters, by the name of the prepared query. */
const queries = { single: ["dc2"], double: ["dc2", "dc3"] };

export interface ReadKind extends Pick<TimedRead, "kind" | "needs"> {
  /** The read goes to dc2, or tries that first. */
  readonly isRemote?: true;
  send(rpc: Rpc): Promise<{ readonly rows: readonly unknown[] | null; readonly datacenter?: string }>;
}

export const readKinds: readonly ReadKind[] = [
  { kind: "a local read", needs: ["dc1"], send: readKey({ Datacenter: "dc1" }) },
  { kind: "a stale read", needs: [], send: readKey({ Datacenter: "dc1", AllowStale: true }) },
  {
    kind: "a consistent read",
    needs: ["dc1"],
    send: readKey({ Datacenter: "dc1", RequireConsistent: true }),
  },
  { kind: "a read of dc2", needs: ["dc2"], isRemote: true, send: readKey({ Datacenter: "dc2" }) },
  { kind: "a failover to dc2", needs: ["dc1", "dc2"], isRemote: true, send: execute("single") },
  { kind: "a failover to dc2 or dc3", needs: ["dc1"], isRemote: true, send: execute("double") },
];

function readKey(options: Partial<typeof kvsGet.request.zero>): ReadKind["send"] {
  return async (rpc) => ({
    rows: (await rpc.call(kvsGet, { ...kvsGet.request.zero, Key, ...options })).Entries,
  });
}

function execute(QueryIDOrName: keyof typeof queries): ReadKind["send"] {
  const request = { ...preparedQueryExecute.request.zero, Datacenter: "dc1", QueryIDOrName };
  return async (rpc) => {
    const { Nodes, Datacenter } = await rpc.call(preparedQueryExecute, request);
    return { rows: Nodes, datacenter: Datacenter };
  };
}

export async function writeData(rpcOf: (datacenter: string) => Rpc): Promise<void> {
  const { zero } = kvsApply.request;
  for (const Datacenter of ["dc1", "dc2"])
    await rpcOf(Datacenter).call(kvsApply, {
      ...zero,
      Datacenter,
      Op: "set",
      DirEnt: { ...zero.DirEnt, Key },
    });
  const instance = { Node: "web", Address: "10.1.0.1", Service: NodeService.make({ Service: "web" }) };
  for (const Datacenter of queries.double)
    await rpcOf(Datacenter).call(catalogRegister, RegisterRequest.make({ Datacenter, ...instance }));
  for (const [Name, Datacenters] of Object.entries(queries)) {
    const { Service } = PreparedQuery.zero;
    const Failover = { ...Service.Failover, Datacenters };
    const Query = PreparedQuery.make({ Name, Service: { ...Service, Service: "web", Failover } });
    await rpcOf("dc1").call(preparedQueryApply, {
      ...preparedQueryApply.request.zero,
      Datacenter: "dc1",
      Op: "create",
      Query,
    });
  }
}
