/** Log command and snapshot record 58, which apply any other one to a namespace. */
import { completeWork, afterWork } from "../../lib/async/sliced-work.ts";
import { foldNamespace, namespaceNameProblem } from "../../domain/namespaces.ts";
import { DecodeError } from "../../lib/errors.ts";
import { namespaces, namespaceScopes, namespaceProblem } from "../../state/namespaces/table.ts";
import { usageOf, quotaProblem } from "../../state/namespaces/usage.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { MsgpackReader } from "../../wire/msgpack/reader.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import {
  envelopeType,
  namespaceRecordType,
  readEnvelopeHead,
  writeEnvelopeHead,
  type EnvelopeHead,
} from "../../wire/namespaces/envelope.ts";
import { Namespace } from "../../wire/namespaces/structs.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import {
  type AnyCommand,
  notUnderstood,
  ignoreUnknownTypeFlag,
  type SnapshotPart,
  type SnapshotRecord,
  restoreRecord,
  snapshotRecord,
  tablePart,
} from "../command.ts";
import { indexPart } from "../index-records.ts";
import { openNamespace } from "./namespace-command.ts";
import { assert } from "../../lib/assert.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { checks } from "../../state/catalog/tables.ts";
import { hasOverrides } from "../../state/overrides/table.ts";

/** A refusal by the envelope. The proposer throws it, since the inner command's result may be of any type. */
export class NamespaceRefusal extends Refusal {}

/** A decoded envelope. */
export interface Envelope extends EnvelopeHead {
  readonly body: unknown;
}

type Decoders = ReadonlyMap<number, { readonly codec: Pick<Codec<unknown>, "decode"> }>;

function decodeEnvelope(decoders: Decoders, reader: MsgpackReader): Envelope {
  const { namespace, type } = readEnvelopeHead(reader);
  const inner = decoders.get(type & ~ignoreUnknownTypeFlag);
  return { namespace, type, body: inner === undefined ? reader.unread() : inner.codec.decode(reader) };
}

export function envelopeCommand(commands: readonly AnyCommand[]): AnyCommand {
  const byType = new Map(commands.map((command) => [command.type, command]));
  return {
    type: envelopeType,
    codec: { decode: (reader) => decodeEnvelope(byType, reader) },
    isLong: (root, { namespace, type, body }: Envelope) =>
      byType.get(type & ~ignoreUnknownTypeFlag)?.isLong?.(root.in(namespace), body as never) === true,
    apply: (root, index, { namespace, type, body }: Envelope) => {
      const command = byType.get(type & ~ignoreUnknownTypeFlag);
      if (command === undefined) return (type & ignoreUnknownTypeFlag) === 0 ? notUnderstood : undefined;
      const problem = namespaceProblem(root, namespace);
      if (problem !== undefined) return new NamespaceRefusal(problem);
      const store = root.storeOf(namespace);
      const isMaintenance = command.isMaintenance?.(body as never) === true;
      return withinQuota(store, () => command.apply(store, index, body as never), { isMaintenance });
    },
  };
}

/**
 * Checks per instance by which maintenance may exceed the quota. Covers a quota that was lowered below the usage.
 * Without a limit, a tenant could keep trading maintenance checks for others.
 */
const surplusChecksMax = 16;

/** Checks the quota in log order, so concurrent writes cannot exceed it together. */
export function withinQuota(
  store: StateStore,
  apply: () => unknown,
  { isMaintenance = false } = {},
): unknown {
  const quota = namespaces.get(store, store.namespace)?.Quota ?? null;
  if (quota === null) return apply();

  const before = usageOf(store);
  const drainCount = (): number => checks.scanIndex(store, "drains").size;
  const drainsBefore = drainCount();
  const limits =
    isMaintenance && quota.Checks > 0
      ? { ...quota, Checks: quota.Checks + surplusChecksMax * before.Instances }
      : quota;

  const outcome = store.atomically(
    (): unknown =>
      afterWork(apply(), (result) => {
        // The check of a drain counts from the next write on, and never refuses the one that adds it.
        const usage = usageOf(store);
        const addedCount = hasOverrides(store) ? Math.max(0, drainCount() - drainsBefore) : 0;
        const after = { ...usage, Checks: usage.Checks - addedCount };
        const problem = quotaProblem(store, limits, { before, after });
        return problem === undefined ? result : new NamespaceRefusal(problem);
      }),
    (result) => result instanceof NamespaceRefusal,
  );

  return afterWork(outcome, (result) => {
    if (result instanceof NamespaceRefusal) {
      assert(isSameValue(usageOf(store), before), "a refused write uses no quota");
    }
    return result;
  });
}

/** Returns the part with all namespaces and, for each, the records of `scoped`. It must follow the shared data. */
export function namespacesPart(scoped: readonly SnapshotPart[]): SnapshotPart {
  const parts = [...scoped, indexPart];
  const byType = new Map(parts.flatMap(({ restore }) => restore).map((record) => [record.type, record]));

  return {
    *records(view, lastIndex) {
      yield* tablePart(namespaces).records(view, lastIndex);
      for (const scope of namespaceScopes(view)) {
        const { namespace } = scope;
        if (namespace === "") continue;

        const codec = {
          encode: (writer: MsgpackWriter, inner: SnapshotRecord): void => {
            writeEnvelopeHead(writer, { namespace, type: inner.kind.type });
            inner.kind.codec.encode(writer, inner.value as never);
          },
        };
        for (const part of parts) {
          for (const record of part.records(scope, lastIndex)) {
            yield snapshotRecord({ ...record.kind, type: envelopeType, codec }, record);
          }
        }
      }
    },

    restore: [
      restoreRecord({ type: namespaceRecordType, codec: Namespace, put: restoreNamespace }),
      restoreRecord({
        type: envelopeType,
        codec: { decode: (reader) => decodeEnvelope(byType, reader) },
        put: (root, { namespace, type, body }, lastIndex) => {
          const record = byType.get(type);
          if (record === undefined || !namespaces.has(root, namespace)) {
            throw new DecodeError(`Unrecognized msg type ${type} in namespace ${JSON.stringify(namespace)}`);
          }
          if ("put" in record) record.put(root.storeOf(namespace), body as never, lastIndex);
          else completeWork(record.putAll(root.storeOf(namespace), [body as never]));
        },
      }),
    ],
  };
}

function restoreNamespace(store: StateStore, row: Namespace): void {
  const problem = namespaceNameProblem(row.Name);
  if (problem !== undefined) throw new DecodeError(problem);
  namespaces.put(store, row.ModifyIndex, row);
  openNamespace(store.in(foldNamespace(row.Name)));
}
