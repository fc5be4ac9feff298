/** Vivaldi state of a pool: the local coordinate, which is sent in probe acks, and each peer's latest coordinate. */
import { DecodeError } from "../../../lib/errors.ts";
import { distanceSeconds } from "../../../domain/round-trip.ts";
import { CoordinateClient } from "./client.ts";
import type { Coordinate } from "./coordinate.ts";
import type { SerfContext } from "../serf/context.ts";

export class CoordinateCache {
  readonly #context: SerfContext;
  readonly #client: CoordinateClient;
  readonly #peers = new Map<string, Coordinate>();
  /** Cached encoding of the local coordinate; acks are more frequent than updates. */
  #payload: Uint8Array | undefined;

  constructor(context: SerfContext) {
    this.#context = context;
    this.#client = new CoordinateClient(context.rng.fork("coordinate"));
  }

  get local(): Coordinate {
    return this.#client.coordinate;
  }

  get resets(): number {
    return this.#client.resets;
  }

  /** Returns a node's latest coordinate. Always defined for the local node. */
  of(name: string): Coordinate | undefined {
    return name === this.#context.nodeName ? this.local : this.#peers.get(name);
  }

  /** Returns the measured RTT to a node. Unlike a distance between coordinates, it is accurate from the first probe. */
  roundTripMs(node: string): number | undefined {
    const seconds = this.#client.rttSeconds(node);
    return seconds === undefined ? undefined : seconds * 1000;
  }

  /** Returns the encoded local coordinate for an ack payload. */
  payload(): Uint8Array {
    this.#payload ??= this.#context.codec.encodeCoordinate(this.local);
    return this.#payload;
  }

  /** Records an RTT sample. `payload` holds `node`'s coordinate, which is cached only if Vivaldi accepts it. */
  measured(node: string, rttMs: number, payload: Uint8Array): void {
    const other = this.#decode(payload);
    if (other === undefined) return;
    const before = this.local;
    const problem = this.#client.update(node, other, rttMs / 1000);
    if (problem !== undefined) {
      this.#context.count("coordinate.rejected");
      return this.#context.log("trace", `Rejected coordinate from ${node}: ${problem}`);
    }
    this.#payload = undefined;
    this.#context.sample("coordinate.adjustment-ms", distanceSeconds(before, this.local) * 1000);
    this.#peers.set(node, other);
  }

  /** Drops a node's cached coordinate and RTT samples. */
  forget(node: string): void {
    this.#client.forget(node);
    this.#peers.delete(node);
  }

  #decode(payload: Uint8Array): Coordinate | undefined {
    try {
      const { Vec, ...rest } = this.#context.codec.decodeCoordinate(payload);
      return { ...rest, Vec: Vec ?? [] };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#context.log("error", error.message);
      return undefined;
    }
  }
}
