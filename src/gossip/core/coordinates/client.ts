/**
 * Vivaldi client: updates the local network coordinate from RTT samples.
 *
 * Each sample acts as a spring between two nodes. It pushes them apart if the estimated distance is below the RTT and
 * pulls them together otherwise. The step is weighted by relative error, so a new node with a poor estimate cannot
 * disturb converged ones. A weak gravity toward the origin keeps the whole system from drifting.
 *
 * Source: see `coordinate.ts`; protocol reference, gossip-serf section 8.
 */
import { assert } from "../../../lib/assert.ts";
import type { Rng } from "../../../lib/rng.ts";
import { distanceSeconds, rawDistanceSeconds } from "../../../domain/round-trip.ts";
import { applyForce, errorMax, isValidCoordinate, originCoordinate, type Coordinate } from "./coordinate.ts";

/** Vivaldi tuning constants: ce for the error estimate, cc for the position. */
const errorTuning = 0.25;
const positionTuning = 0.25;
const adjustmentWindow = 20;
const latencyFilterSize = 3;
const gravityRho = 150;
const zeroThreshold = 1e-6;
const rttSecondsMax = 10;

export class CoordinateClient {
  readonly #rng: Rng;
  #coordinate: Coordinate;
  readonly #adjustments: number[] = Array.from({ length: adjustmentWindow }, () => 0);
  #adjustmentAt = 0;
  /** Recent RTT samples per node, in seconds. */
  readonly #samples = new Map<string, number[]>();
  #resets = 0;

  constructor(rng: Rng, start: Coordinate = originCoordinate) {
    assert(isValidCoordinate(start), "the initial coordinate must be valid");
    this.#rng = rng;
    this.#coordinate = start;
  }

  get coordinate(): Coordinate {
    return this.#coordinate;
  }

  /** Number of times the coordinate became invalid and was reset to the origin. */
  get resets(): number {
    return this.#resets;
  }

  /**
   * Applies an RTT sample to `node`, whose coordinate is `other`. Returns an error message if the sample is rejected.
   *
   * The local coordinate stays finite for any input (S11). A NaN would otherwise spread to the whole pool through acks.
   */
  update(node: string, other: Coordinate, rttSeconds: number): string | undefined {
    if (other.Vec.length !== this.#coordinate.Vec.length) return "dimensions aren't compatible";
    if (!isValidCoordinate(other)) return "coordinate is invalid";
    if (!(rttSeconds >= 0 && rttSeconds <= rttSecondsMax)) {
      return `round trip time not in valid range, duration ${rttSeconds}s is not a positive value less than 10s`;
    }
    const rtt = this.#latencyFilter(node, rttSeconds);
    this.#updateVivaldi(other, rtt);
    this.#updateAdjustment(other, rtt);
    this.#applyGravity();
    if (!isValidCoordinate(this.#coordinate)) {
      this.#resets += 1;
      this.#coordinate = originCoordinate;
      // Clear the window too, or one bad sample would invalidate every update until it aged out.
      this.#adjustments.fill(0);
    }
    return undefined;
  }

  /** Drops a node's RTT samples. */
  forget(node: string): void {
    this.#samples.delete(node);
  }

  /** Latency filter: returns the median of the node's recent samples, which suppresses single outliers. */
  rttSeconds(node: string): number | undefined {
    const samples = this.#samples.get(node) ?? [];
    return samples.toSorted((a, b) => a - b)[Math.floor(samples.length / 2)];
  }

  #latencyFilter(node: string, rttSeconds: number): number {
    const samples = [...(this.#samples.get(node) ?? []), rttSeconds].slice(-latencyFilterSize);
    this.#samples.set(node, samples);
    return this.rttSeconds(node) ?? rttSeconds;
  }

  /**
   * Runs one step of Vivaldi with its adaptive timestep. The weight is the local share of the combined error, so an
   * uncertain node moves far and a confident one barely moves.
   */
  #updateVivaldi(other: Coordinate, measuredSeconds: number): void {
    const rtt = Math.max(measuredSeconds, zeroThreshold);
    const distance = distanceSeconds(this.#coordinate, other);
    const relativeError = Math.abs(distance - rtt) / rtt;
    const localError = this.#coordinate.Error;
    const weight = localError / Math.max(localError + other.Error, zeroThreshold);
    const error = errorTuning * weight * relativeError + localError * (1 - errorTuning * weight);
    const coordinate = { ...this.#coordinate, Error: Math.min(error, errorMax) };
    const force = positionTuning * weight * (rtt - distance);
    this.#coordinate = applyForce(coordinate, other, { force, rng: this.#rng });
  }

  /** Sets the adjustment to half the mean residual over the window; a distance adds the adjustments of both nodes. */
  #updateAdjustment(other: Coordinate, rttSeconds: number): void {
    this.#adjustments[this.#adjustmentAt] = rttSeconds - rawDistanceSeconds(this.#coordinate, other);
    this.#adjustmentAt = (this.#adjustmentAt + 1) % adjustmentWindow;
    let sum = 0;
    for (const sample of this.#adjustments) sum += sample;
    this.#coordinate = { ...this.#coordinate, Adjustment: sum / (2 * adjustmentWindow) };
  }

  /** Applies gravity: a pull toward the origin that grows with the square of the distance and counters drift. */
  #applyGravity(): void {
    const distance = distanceSeconds(originCoordinate, this.#coordinate);
    const force = -((distance / gravityRho) ** 2);
    this.#coordinate = applyForce(this.#coordinate, originCoordinate, { force, rng: this.#rng });
  }
}
