/** Answers about the instances of a service or of a prepared query. */
import type { Clock } from "../../lib/clock.ts";
import { dnsType, rcode, type DnsRecord } from "../../wire/dns/message.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { LookupResult } from "./answers.ts";
import {
  instanceRecords,
  nodeMetaRecords,
  serviceRecordKey,
  targetOf,
  type RecordContext,
} from "./records.ts";

export interface SelectionOptions {
  /** Maximum number of answers to build; more would be trimmed. */
  readonly answersMax: number;
  readonly clock: Clock;
  /** Resolves an address that is a host name; the records get `ttl`. */
  resolve(name: string, ttl: number): Promise<readonly DnsRecord[]>;
}

/** An answer may need all instances, if they share an address or have none of the wanted family. */
const instancesPerStep = 64;

/** Builds the answer from interchangeable instances, in the given order. */
export async function buildInstanceAnswer(
  choosing: SelectionOptions,
  context: RecordContext,
  nodes: Iterable<CheckServiceNode>,
): Promise<LookupResult> {
  const records =
    context.questionType === dnsType.SRV
      ? await serviceRecords(choosing, context, nodes)
      : await addressRecords(choosing, context, nodes);
  return {
    code: rcode.noError,
    isEmpty: records.answers.length === 0,
    authority: [],
    ...records,
  };
}

/** Deduplicates addresses. Falls back to a single CNAME only if no instance has an IP address. */
async function addressRecords(
  choosing: SelectionOptions,
  context: RecordContext,
  nodes: Iterable<CheckServiceNode>,
): Promise<Pick<LookupResult, "answers" | "additional">> {
  const answers: DnsRecord[] = [];
  let alias: readonly DnsRecord[] = [];
  const seen = new Set<string>();
  const limit = Math.min(choosing.answersMax, context.settings.aRecordLimit ?? Infinity);
  let count = 0;

  for (const instance of nodes) {
    if ((count += 1) % instancesPerStep === 0) await choosing.clock.slicer.checkpoint();

    const target = targetOf(context, instance);
    if (target.kind === "name" && alias.length > 0) continue;
    const resolved = target.kind === "name" ? await choosing.resolve(target.name, context.ttl) : [];
    const { answers: records } = instanceRecords(context, instance, { target, resolved });
    const first = records[0];
    if (first === undefined) continue;

    if (first.data.kind === "CNAME") {
      alias = records;
      continue;
    }

    const key = target.kind === "none" || target.kind === "name" ? "" : target.address.bytes.join(".");
    if (seen.has(key)) continue;
    seen.add(key);
    answers.push(...records);
    if (answers.length >= limit) break;
  }

  return { answers: answers.length === 0 ? alias : answers, additional: [] };
}

async function serviceRecords(
  choosing: SelectionOptions,
  context: RecordContext,
  nodes: Iterable<CheckServiceNode>,
): Promise<Pick<LookupResult, "answers" | "additional">> {
  const answers: DnsRecord[] = [];
  const additional: DnsRecord[] = [];
  const seen = new Set<string>();
  let count = 0;

  for (const instance of nodes) {
    if ((count += 1) % instancesPerStep === 0) await choosing.clock.slicer.checkpoint();
    const node = instance.Node;
    if (node === null) continue;
    const key = serviceRecordKey(context, instance);
    if (seen.has(key)) continue;
    seen.add(key);

    const target = targetOf(context, instance);
    const resolved = target.kind === "name" ? await choosing.resolve(target.name, context.ttl) : [];
    const records = instanceRecords(context, instance, { target, resolved });
    answers.push(...records.answers);
    additional.push(...records.additional, ...nodeMetaRecords(context, node));
    if (answers.length >= choosing.answersMax) break;
  }

  return { answers, additional };
}
