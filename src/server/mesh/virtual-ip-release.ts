/**
 * Releases the virtual IPs that the FSM leaks.
 *
 * The FSM frees an address only with the last instance of the service's own name. Like Consul's, which it must match,
 * it keeps one whose last user was a proxy. The leader frees it with a transaction that registers and deregisters an
 * instance of that name, which Consul and Proconsul servers apply alike.
 */
import { type QualifiedName, localName } from "../../domain/qualified-name.ts";
import { propose } from "../../fsm/propose.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { connectRows, getService, nodes } from "../../state/catalog/tables.ts";
import { unusedVirtualIps, virtualIpOf } from "../../state/mesh/virtual-ips.ts";
import { registeredService } from "../../state/overrides/table.ts";
import { NodeService, ServiceConnect } from "../../wire/definitions/service.ts";
import { TxnOp } from "../../wire/txn/structs.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import type { Scope } from "../../state/store/scope.ts";
import { catalogTxn, catalogTxnCommand } from "../../fsm/txn/commands.ts";

const placeholderId = "virtual-ip-release";
/** Names in one log entry. */
const batchMax = 64;

export function virtualIpRelease(
  context: Pick<RootContext, "clock" | "store" | "consensus">,
  log: Log,
): LeaderRoutine {
  const { store, consensus } = context;
  const run = async (Ops: readonly TxnOp[]): Promise<void> => {
    if (Ops.length === 0) return;
    const { Errors } = await propose(consensus, catalogTxnCommand, catalogTxn(Ops));
    if (Errors !== null) throw new Error(Errors.map(({ What }) => What).join("; "));
  };
  return leaderController(context, {
    settle: async (scope) => {
      const names = unusedVirtualIps(scope).slice(0, batchMax);
      await run(releasing(store, names));
      await run(names.flatMap((name) => reassigning(store, name)));
    },
    failed: (error) => log.warn("failed to release virtual IPs", { error: messageOf(error) }),
  });
}

function releasing(scope: Scope, names: readonly string[]): readonly TxnOp[] {
  const Node = nodes.scan(scope).values().next().value?.Node;
  if (Node === undefined) return [];
  let ID = placeholderId;
  while (getService(scope, Node, ID) !== undefined) ID += "-";
  // A wildcard terminating gateway ignores native instances; otherwise it would keep the address.
  const Connect = ServiceConnect.make({ Native: true });
  return names.flatMap((name) => {
    const Service = NodeService.make({ ID, Service: localName(name), Connect });
    return ["cas", "delete"].map((Verb) => TxnOp.make({ Service: { Verb, Node, Service } }));
  });
}

/** Gives an address back to proxies whose registration was in the log ahead of the release. */
function reassigning(scope: Scope, name: QualifiedName): readonly TxnOp[] {
  if (virtualIpOf(scope, name) !== undefined) return [];
  return connectRows(scope, localName(name)).flatMap(({ node, row }) => {
    const Node = nodes.get(scope, node)?.Node ?? "";
    const Service = registeredService(scope, node, row.ID);
    return Service === undefined ? [] : [TxnOp.make({ Service: { Verb: "cas", Node, Service } })];
  });
}
