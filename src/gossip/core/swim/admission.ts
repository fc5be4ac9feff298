/**
 * Validates an alive message before it may change the membership list.
 *
 * Source: memberlist 0.5.0, for the version vector, the metadata limit, and the log texts that programs match.
 */
import type { AliveMessage } from "../../../wire/gossip/messages.ts";
import { lastAliveMessage } from "./node-state.ts";
import type { SwimState } from "./state.ts";

export const metaBytesMax = 512;
/** Minimum, maximum and current version, of the protocol and then of the delegate. */
const versionCount = 6;

/** Returns false if the message is refused, and reports why. `isMove` means a known name at another address. */
export function admit(state: SwimState, claim: AliveMessage, isMove: boolean): boolean {
  const { table, options, outbox } = state;
  const { node, address } = claim;
  const warn = (text: string): false => {
    outbox.log("warn", text);
    return false;
  };

  const problem = formatProblem(claim) ?? state.delegate.aliveProblem(claim);
  if (problem !== undefined) return warn(`ignoring alive message for '${node}': ${problem}`);

  const record = table.get(node);
  if (record !== undefined) {
    if (!isMove || state.allowsHost(address.host)) return true;
    const hosts = `from ${lastAliveMessage(record).address.host} to ${address.host}`;
    return warn(`Rejected IP update ${hosts} for node ${node}: address is not allowed`);
  }

  // A node announces itself with incarnation 1 or higher.
  if (claim.incarnation === 0) return false;
  if (!state.allowsHost(address.host)) {
    return warn(`Rejected node ${node} (${address.host}): address is not allowed`);
  }
  const isFull = table.size >= options.nodesMax;
  if (isFull) outbox.count("nodes.refused");
  return !isFull;
}

function formatProblem({ vsn, meta }: AliveMessage): string | undefined {
  if (vsn.length < versionCount) return "Vsn is not present";
  const [min = 0, max = 0, current = 0] = vsn;
  if (min === 0 || min > max) {
    return `protocol version(s) are wrong: ${min} <= ${current} <= ${max} should be >0`;
  }
  return meta.length > metaBytesMax ? `metadata of ${meta.length} bytes is above the limit` : undefined;
}
