/**
 * Lazily prepared records of a service's instances, with uniform random selection.
 *
 * Uses a partial Fisher-Yates shuffle. The order is not reset between picks, since the result is uniform for any
 * starting order.
 */
import { dnsType } from "../../wire/dns/message.ts";
import type { NameTable } from "./prepared-names.ts";
import { prepareRecord, type PreparedRecord } from "./prepared-records.ts";
import { instanceRecords, nodeMetaRecords, portOf, targetOf } from "../answers/records.ts";
import type { Choice } from "./answer-dependencies.ts";

/** The records that one instance contributes. */
export interface Part {
  readonly answer: PreparedRecord;
  /** Additional records, starting with the target's address. */
  readonly extras: readonly PreparedRecord[];
  /** Deduplication ID: parts with the same ID are duplicates. */
  readonly same: number;
  /** Lower bound on the encoded size. */
  readonly bytesMin: number;
}

export class InstanceParts {
  readonly #choice: Choice;
  readonly #names: NameTable;
  readonly #random: (limit: number) => number;
  /** Indexes of instances. */
  readonly #order: Uint32Array;
  /** Indexed by instance; "none" contributes no records. */
  readonly #parts: (Part | "none" | undefined)[];
  readonly #sames = new Map<string, number>();
  /** Indexed by deduplication ID: the last pick that included it. */
  readonly #takenIn: number[] = [];
  #choices = 0;

  constructor(choice: Choice, names: NameTable, random: (limit: number) => number) {
    this.#choice = choice;
    this.#names = names;
    this.#random = random;
    this.#order = Uint32Array.from(choice.nodes, (_, index) => index);
    this.#parts = Array.from({ length: choice.nodes.length }, () => undefined);
  }

  /**
   * Returns up to `limit` distinct parts in random order, or `undefined` if one needs a host name resolved. Throws
   * `DnsEncodeError` for an invalid DNS name.
   */
  pick(limit: number): readonly Part[] | undefined {
    this.#choices += 1;
    const order = this.#order;
    const picked: Part[] = [];
    for (let index = 0; index < order.length && picked.length < limit; index += 1) {
      const other = index + this.#random(order.length - index);
      const chosen = order[other] ?? 0;
      order[other] = order[index] ?? 0;
      order[index] = chosen;
      const part = (this.#parts[chosen] ??= this.#make(chosen) ?? undefined);
      if (part === undefined) return undefined;
      if (part === "none" || this.#takenIn[part.same] === this.#choices) continue;
      this.#takenIn[part.same] = this.#choices;
      picked.push(part);
    }
    return picked;
  }

  #make(index: number): Part | "none" | undefined {
    const { nodes, context } = this.#choice;
    const instance = nodes[index];
    const node = instance?.Node ?? undefined;
    if (instance === undefined || node === undefined) return "none";
    const target = targetOf(context, instance);
    if (target.kind === "name") return undefined;
    const { answers, additional } = instanceRecords(context, instance, { target, resolved: [] });
    const [answer] = answers;
    if (answer === undefined || target.kind === "none") return "none";
    const isService = context.questionType === dnsType.SRV;
    const metas = isService ? nodeMetaRecords(context, node) : [];
    const same = isService
      ? `${node.Node}:${instance.Service?.Address ?? ""}:${portOf(context, instance)}`
      : target.address.bytes.join(".");
    const prepared = prepareRecord(this.#names, answer);
    const extras = [...additional, ...metas].map((record) => prepareRecord(this.#names, record));
    const bytesMin = extras.reduce((sum, extra) => sum + extra.bytesMin, prepared.bytesMin);
    return { answer: prepared, extras, same: this.#numberOf(same), bytesMin };
  }

  #numberOf(same: string): number {
    const known = this.#sames.get(same);
    if (known !== undefined) return known;
    this.#sames.set(same, this.#sames.size);
    return this.#sames.size - 1;
  }
}
