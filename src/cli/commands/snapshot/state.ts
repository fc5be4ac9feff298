/** Reads a whole snapshot into memory, from a file or from the cluster, and parses the flags that select its items. */
import type { HttpClient, ReadOptions } from "../../../client/http/http-client.ts";
import { snapshotSave } from "../../../client/operator/snapshot.ts";
import { readSnapshotState, type SnapshotState } from "../../../client/operator/snapshot-archive.ts";
import { eachRecord, itemsOf, kindGroups, type StateItems } from "../../../client/snapshot/items.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { suggestWord } from "../../../lib/text/near-word.ts";
import { CommandFailure, orFail } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { readSnapshotFile } from "./file.ts";
import { withProgress } from "../../output/progress.ts";

/** Rejects with `CommandFailure`. */
export async function loadSnapshotFile(host: CliHost, file: string): Promise<SnapshotState> {
  const chunks: Uint8Array[] = [];
  const meta = await readSnapshotFile(host, file, {
    onState: (chunk) => void chunks.push(chunk),
    onEnd: () => undefined,
  });
  return { index: meta.Index, state: joinBytes(chunks) };
}

/** Rejects with `CommandFailure`. */
export function loadLiveSnapshot(
  host: CliHost,
  client: HttpClient,
  options: ReadOptions = {},
): Promise<SnapshotState> {
  const loading = receiveSnapshot(host, client, options);
  return orFail(loading, (reason) => `Error taking a snapshot of the cluster: ${reason}`);
}

/** As `loadLiveSnapshot`, but rejects with the client's error. */
export function receiveSnapshot(
  host: CliHost,
  client: HttpClient,
  options: ReadOptions = {},
): Promise<SnapshotState> {
  return withProgress(host, "Waiting for a snapshot of the cluster", async (progress) => {
    const { archive } = await snapshotSave(client, {
      ...options,
      onBytes: (count, total) => progress.add(count, total),
    });
    progress.begin("Receiving the snapshot", "bytes");
    return readSnapshotState(archive);
  });
}

/** Rejects with `CommandFailure`. */
export function decodeItems(host: CliHost, { state }: SnapshotState, namespace: string): Promise<StateItems> {
  const doing = "Decoding the snapshot";
  const decoding = withProgress(host, doing, async (progress) => {
    progress.begin(doing, "bytes", state.length);
    function* counted(): ReturnType<typeof eachRecord> {
      for (const record of eachRecord(state)) {
        yield record;
        progress.add(record.value.length);
      }
    }
    return itemsOf(counted(), namespace);
  });
  return orFail(decoding, (reason) => `Error extracting snapshot data: ${reason}`);
}

/** Expands the values of `-kind`, which may be lists with commas, and groups. Throws `CommandFailure`. */
export function parseKinds(
  values: readonly string[],
  allowed: readonly string[],
  groups = kindGroups,
): readonly string[] {
  const expand = (name: string): readonly string[] =>
    (groups.get(name) ?? [name]).filter((kind) => allowed.includes(kind));
  const names = [...groups.keys(), ...allowed].filter((name) => expand(name).length > 0);
  return values
    .flatMap((value) => value.split(","))
    .flatMap((name) => {
      if (names.includes(name)) return expand(name);
      const meant = suggestWord(name, names);
      const hint = meant === undefined ? `use one of ${names.join(", ")}` : `did you mean "${meant}"?`;
      throw new CommandFailure(`Invalid -kind ${JSON.stringify(name)}: ${hint}`);
    });
}

/** Removes the leading slash, as the `kv` commands do. */
export function parsePrefixes(values: readonly string[]): readonly string[] {
  return values.map((prefix) => prefix.replace(/^\//u, ""));
}
