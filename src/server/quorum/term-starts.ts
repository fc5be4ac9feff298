/**
 * Stores in the state where the latest terms began, which a snapshot does not tell otherwise.
 *
 * Terms never decrease along a log. So if a later term began at or before a committed entry, that entry was lost.
 */
import { termStartsKey } from "../../domain/well-known-names.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { encodeCommand } from "../../fsm/propose.ts";
import { commandType } from "../../fsm/command.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import type { RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { historyIdOf } from "../leader/history-id.ts";

const termsMax = 64;

interface Position {
  readonly term: number;
  readonly index: number;
}

export interface TermStarts {
  /** The positions are valid only in this history: a restored snapshot brings those of another log. */
  readonly historyId: string;
  readonly starts: readonly Position[];
}

/** Records each term that this server leads, until disposed. */
export function recordTermStarts({
  consensus,
  store,
  log,
}: Pick<RootContext, "store" | "log"> & { readonly consensus: Consensus }): Disposable {
  const record = async (start: Position): Promise<void> => {
    await consensus.barrier();
    const historyId = historyIdOf(store);
    // In a later term, the entry may have been overwritten.
    if (historyId === "" || consensus.status().term !== start.term) return;

    const known = parseTermStarts(getSystemMetadata(store, termStartsKey) ?? "");
    const starts = [...(known.historyId === historyId ? known.starts : []), start].slice(-termsMax);
    const Value = [historyId, ...starts.map(({ term, index }) => `${term}:${index}`)].join(",");
    const Entry = SystemMetadataEntry.make({ Key: termStartsKey, Value });
    // This starts with the engine, before the gate exists. The command is one of Consul 1.16.
    await consensus.propose(
      encodeCommand(systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry })),
    );
  };

  return consensus.onLeadership((isLeading) => {
    const { lastTerm, lastIndex, servers } = consensus.status();
    if (!isLeading || servers.length < 2) return;
    record({ term: lastTerm, index: lastIndex }).catch((error: unknown) =>
      log.debug("failed to record the start of the term", { error: messageOf(error) }),
    );
  });
}

/** Returns the term starts, if one of these snapshot records has them. Throws `DecodeError`. */
export function findTermStarts(records: readonly RawRecord[]): TermStarts | undefined {
  for (const { type, value } of records) {
    if (type !== commandType.systemMetadata) continue;
    const { Key, Value } = SystemMetadataEntry.decode(new MsgpackReader(value));
    if (Key === termStartsKey) return parseTermStarts(Value);
  }
  return undefined;
}

/** Reports whether a log with an entry at `position` must lack the entry `committed`. */
export function overwrites(position: Position, committed: Position): boolean {
  return position.term > committed.term && position.index <= committed.index;
}

function parseTermStarts(text: string): TermStarts {
  const [historyId = "", ...pairs] = text.split(",");
  const starts = pairs.map((pair) => {
    const [term = 0, index = 0] = pair.split(":").map(Number);
    return { term, index };
  });
  return { historyId, starts };
}
