/**
 * `meta.json` of a stored snapshot, as HashiCorp's FileSnapshotStore writes it. Source: protocol/raft.md §5.
 *
 * `CRC` covers only the state. A last field `MetaCRC` covers the text before it. Consul ignores that field
 * and `LogChecksums`.
 */
import { crc32 } from "../../lib/bytes/crc32.ts";
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import {
  configurationStruct,
  encodeLegacyPeers,
  fromConfigurationStruct,
  toConfigurationStruct,
} from "./configuration-codec.ts";
import type { FileSnapshotMeta, SnapshotMetaCodec } from "./snapshot-store.ts";
import { bytes, int, str, counter } from "../../wire/schema/scalars.ts";
import { list } from "../../wire/schema/collections.ts";
import { field, fromJsonValue, struct } from "../../wire/schema/struct.ts";
import { LogChecksum } from "../../wire/checksums/structs.ts";

const metaVersion = 1;
const checkedText = /^(.*),"MetaCRC":(\d+)\}\s*$/su;
const utf8 = new TextEncoder();

const fileMetaStruct = struct("fileSnapshotMeta", {
  Version: int,
  ID: str,
  Index: counter,
  Term: counter,
  Peers: bytes,
  Configuration: configurationStruct,
  ConfigurationIndex: counter,
  Size: counter,
  CRC: bytes,
  LogChecksums: field(list(LogChecksum), { omitEmptyJson: true }),
});

function renderSnapshotMeta(meta: FileSnapshotMeta): string {
  const text = fileMetaStruct.json({
    Version: metaVersion,
    ID: meta.id,
    Index: meta.index,
    Term: meta.term,
    Peers: encodeLegacyPeers(meta.configuration),
    Configuration: toConfigurationStruct(meta.configuration),
    ConfigurationIndex: meta.configurationIndex,
    Size: meta.sizeBytes,
    CRC: meta.crc,
    LogChecksums: meta.checksums ?? null,
  });
  const fields = text.slice(0, -1);
  return `${fields},"MetaCRC":${crc32(utf8.encode(fields))}}\n`;
}

/** Parses a `meta.json`. Throws `DecodeError`. */
function parseSnapshotMeta(text: string): FileSnapshotMeta {
  const [, fields, sum] = checkedText.exec(text) ?? [];
  if (fields !== undefined && crc32(utf8.encode(fields)) !== Number(sum)) {
    throw new DecodeError("its checksum does not match");
  }

  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new DecodeError("meta.json is not JSON", { cause: error });
  }

  const value = fromJsonValue(fileMetaStruct, json as Parameters<typeof fileMetaStruct.fromJson>[0]);
  if (value.Version !== metaVersion) throw new DecodeError(`unsupported snapshot version ${value.Version}`);
  if (value.CRC?.length !== 8) throw new DecodeError("meta.json has no checksum of 8 bytes");
  if (!value.ID.startsWith(`${value.Term}-${value.Index}-`)) {
    throw new DecodeError(`its term and index are not those of the ID ${value.ID}`);
  }

  return {
    id: value.ID,
    index: logIndex(value.Index),
    term: term(value.Term),
    configuration: fromConfigurationStruct(value.Configuration),
    configurationIndex: logIndex(value.ConfigurationIndex),
    sizeBytes: value.Size,
    crc: value.CRC,
    checksums: value.LogChecksums ?? undefined,
  };
}

/** Metadata codec for snapshot stores, in hashicorp/raft's format. */
export const snapshotMetaCodec: SnapshotMetaCodec = { render: renderSnapshotMeta, parse: parseSnapshotMeta };
