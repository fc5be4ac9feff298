import type { Consensus } from "../../ports/consensus.ts";
import type { KeyCommand, LeaderFields } from "../kv/key-command.ts";
import { encodeCommand } from "../propose.ts";

/** Logs a key command as given, past the leader's rules, as another release or Consul would. */
export function proposeRaw<Body extends LeaderFields, Result>(
  consensus: Pick<Consensus, "propose">,
  command: KeyCommand<Body, Result>,
  body: Body,
): Promise<Result> {
  return consensus.propose(encodeCommand(command, body)) as Promise<Result>;
}
