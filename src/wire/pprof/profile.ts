/**
 * Encodes profiles in the pprof format.
 *
 * Source: github.com/google/pprof, proto/profile.proto. The output is uncompressed; the caller compresses it.
 */
import {
  Function as CodeFunction,
  Line,
  Location,
  Profile as Message,
  Sample,
  StringTable,
  ValueType as MeasuredType,
} from "pprof-format";

export interface ProfileFrame {
  readonly name: string;
  /** "" if unknown. */
  readonly file: string;
  /** 1-based; 0 if unknown. */
  readonly line: number;
}

/** Sample type and unit, such as "samples" in "count" or "cpu" in "nanoseconds". */
export type ValueType = readonly [type: string, unit: string];

export interface ProfileSample {
  /** The innermost frame first. */
  readonly stack: readonly ProfileFrame[];
  /** One integer per value type. */
  readonly values: readonly number[];
}

export interface Profile {
  readonly valueTypes: readonly ValueType[];
  readonly samples: readonly ProfileSample[];
  /** Nanoseconds since 1970. */
  readonly timeNs: bigint;
  /** Duration of the profile; 0 for a snapshot. */
  readonly durationNs: bigint;
  /** Sampling interval; absent if the profile is not sampled. */
  readonly period?: { readonly type: ValueType; readonly value: bigint };
}

/** Interns values by key and numbers them from 1 in order of first use. */
class InternTable<T> {
  readonly all: T[] = [];
  readonly #ids = new Map<string, number>();

  idOf(key: string, make: (id: number) => T): number {
    const known = this.#ids.get(key);
    if (known !== undefined) return known;
    const id = this.all.length + 1;
    this.#ids.set(key, id);
    this.all.push(make(id));
    return id;
  }
}

export function encodeProfile({ valueTypes, samples, timeNs, durationNs, period }: Profile): Uint8Array {
  const stringTable = new StringTable();
  const text = (value: string): number => stringTable.dedup(value);
  const functions = new InternTable<CodeFunction>();
  const locations = new InternTable<Location>();

  const functionOf = ({ name, file }: ProfileFrame): number =>
    functions.idOf(JSON.stringify([name, file]), (id) => {
      return new CodeFunction({ id, name: text(name), systemName: text(name), filename: text(file) });
    });
  const locationOf = (frame: ProfileFrame): number =>
    locations.idOf(JSON.stringify([frame.name, frame.file, frame.line]), (id) => {
      return new Location({
        id,
        line: [new Line({ functionId: functionOf(frame), line: frame.line })],
      });
    });
  const valueType = ([type, unit]: ValueType): MeasuredType =>
    new MeasuredType({ type: text(type), unit: text(unit) });

  return new Message({
    stringTable,
    sampleType: valueTypes.map(valueType),
    sample: samples.map(({ stack, values }) => {
      return new Sample({ locationId: stack.map(locationOf), value: [...values] });
    }),
    location: locations.all,
    function: functions.all,
    timeNanos: timeNs,
    durationNanos: durationNs,
    ...(period === undefined ? {} : { periodType: valueType(period.type), period: period.value }),
  }).encode();
}
