/** Reads the state through its snapshot, for tests. */
import type { Scope } from "../../state/store/scope.ts";
import { StateStore } from "../../state/store/store.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { commandType } from "../command.ts";
import { stateMachine } from "../state-machine.ts";

/** Returns the snapshot's records, without the last indexes and the closing record. */
export function recordsOf(scope: Scope): readonly { readonly type: number; readonly body: Uint8Array }[] {
  const reader = new MsgpackReader(Buffer.concat([...stateMachine(StateStore.copyOf(scope)).snapshot()]));
  const records = [];
  for (reader.skip(); !reader.atEnd;) records.push({ type: reader.byte(), body: reader.unread() });
  return records.filter(({ type }) => type !== commandType.index && type !== commandType.chunkingState);
}
