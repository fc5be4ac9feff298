/** State shared by the components of the serf core: node identity, current time and pending effects. */
import type { MonotonicMs } from "../../../lib/clock.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { LogLevel } from "../../../lib/log.ts";
import type { Rng } from "../../../lib/rng.ts";
import type { EncodableSerfMessage, SerfCodec } from "../../../wire/gossip/serf-codec.ts";
import type { SerfMessage } from "../../../wire/gossip/serf-messages.ts";
import type { SerfEffect } from "./effects.ts";
import type { SerfOptions } from "./options.ts";

export interface SerfContextStart {
  readonly nodeName: string;
  readonly options: SerfOptions;
  readonly codec: SerfCodec;
  readonly rng: Rng;
  readonly nowMs: MonotonicMs;
}

export class SerfContext {
  readonly nodeName: string;
  readonly options: SerfOptions;
  readonly codec: SerfCodec;
  readonly rng: Rng;
  /** Time of the current call. */
  nowMs: MonotonicMs;
  #effects: SerfEffect[] = [];

  constructor({ nodeName, options, codec, rng, nowMs }: SerfContextStart) {
    this.nodeName = nodeName;
    this.options = options;
    this.codec = codec;
    this.rng = rng;
    this.nowMs = nowMs;
  }

  push(effect: SerfEffect): void {
    this.#effects.push(effect);
  }

  /** Emits a log line with the `serf: ` prefix, as Consul does. */
  log(level: LogLevel, message: string): void {
    this.push({ kind: "log", level, message: `serf: ${message}` });
  }

  count(name: string): void {
    this.push({ kind: "count", name: `serf.${name}` });
  }

  sample(name: string, value: number): void {
    this.push({ kind: "sample", name: `serf.${name}`, value });
  }

  encode(message: EncodableSerfMessage): Uint8Array {
    return this.codec.encode(message);
  }

  /** Decodes a peer's bytes, which may be anything. The result aliases them. */
  decode(bytes: Uint8Array): SerfMessage | { readonly kind: "malformed"; readonly problem: string } {
    try {
      return this.codec.decode(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return { kind: "malformed", problem: error.message };
    }
  }

  /** Effects not yet drained. */
  get pending(): readonly SerfEffect[] {
    return this.#effects;
  }

  /** Returns and clears the pending effects. */
  drain(): readonly SerfEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}

/** Copies a decoded field, so that it outlives its packet. `null` becomes empty. */
export function copyBytes(field: Uint8Array | null): Uint8Array {
  return new Uint8Array(field ?? []);
}
