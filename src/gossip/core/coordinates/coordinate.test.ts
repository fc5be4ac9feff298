import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { seededRng } from "../../../lib/rng.ts";
import { distanceSeconds } from "../../../domain/round-trip.ts";
import { CoordinateClient } from "./client.ts";
import { isValidCoordinate, originCoordinate, type Coordinate } from "./coordinate.ts";
import { coordinateHistory } from "./testing/samples.ts";
import { digestOfResults } from "../../../lib/testing/generated-inputs.ts";
import { vectorsOf } from "../../../../tools/recordings.ts";

interface Sequence {
  readonly start: Coordinate;
  readonly other: Coordinate;
  readonly steps: readonly {
    readonly after: Coordinate;
    readonly distance_ns: number;
    readonly rtt_ns: number;
  }[];
}

describe("Consul's update sequence", () => {
  const vectors = vectorsOf<Sequence & { name: string }>("serf.json");
  test("matches exactly over five RTT samples", () => {
    const sequence = vectors.find(({ name }) => name === "vivaldi update sequence");
    if (sequence === undefined) throw new Error("no sequence");
    const client = new CoordinateClient(seededRng(1), sequence.start);
    for (const { after, distance_ns, rtt_ns } of sequence.steps) {
      expect(client.update("node", sequence.other, rtt_ns / 1e9)).toBeUndefined();
      const { Vec, ...rest } = client.coordinate;
      for (const [at, value] of Vec.entries()) expect(value).toBeCloseTo(after.Vec[at] ?? NaN, 15);
      expect(rest.Error).toBeCloseTo(after.Error, 12);
      expect(rest.Adjustment).toBeCloseTo(after.Adjustment, 15);
      expect(rest.Height).toBeCloseTo(after.Height, 15);
      expect(Math.round(distanceSeconds(client.coordinate, sequence.other) * 1e9)).toBe(distance_ns);
    }
  });
});

test("nodes on a line converge to their true distances", () => {
  const at = [0, 0.01, 0.03, 0.06];
  const rng = seededRng(7);
  const clients = at.map((_, index) => new CoordinateClient(rng.fork(`node ${index}`)));
  for (let round = 0; round < 2000; round += 1) {
    const a = rng.below(at.length);
    const b = rng.below(at.length);
    if (a === b) continue;
    const rtt = Math.abs((at[a] ?? 0) - (at[b] ?? 0)) + 0.001;
    clients[a]?.update(`node ${b}`, clients[b]?.coordinate ?? originCoordinate, rtt);
  }
  const far = distanceSeconds(
    clients[0]?.coordinate ?? originCoordinate,
    clients[3]?.coordinate ?? originCoordinate,
  );
  const near = distanceSeconds(
    clients[0]?.coordinate ?? originCoordinate,
    clients[1]?.coordinate ?? originCoordinate,
  );
  expect(far).toBeCloseTo(0.061, 2);
  expect(near).toBeCloseTo(0.011, 2);
});

test.each([
  { what: "another dimension", other: { ...originCoordinate, Vec: [0, 0] }, rtt: 0.1, problem: "dimensions" },
  { what: "no number", other: { ...originCoordinate, Height: NaN }, rtt: 0.1, problem: "invalid" },
  { what: "an infinite one", other: { ...originCoordinate, Error: Infinity }, rtt: 0.1, problem: "invalid" },
  { what: "time that ran backwards", other: originCoordinate, rtt: -1, problem: "not in valid range" },
  { what: "more than ten seconds", other: originCoordinate, rtt: 10.1, problem: "not in valid range" },
])("rejects $what and keeps its coordinate", ({ other, rtt, problem }) => {
  const client = new CoordinateClient(seededRng(1));
  expect(client.update("a", other, rtt)).toContain(problem);
  expect(client.coordinate).toEqual(originCoordinate);
});

test("the latency filter suppresses one outlier in three samples", () => {
  const calm = new CoordinateClient(seededRng(3));
  const late = new CoordinateClient(seededRng(3));
  const other = { ...originCoordinate, Vec: [0.01, 0, 0, 0, 0, 0, 0, 0] };
  for (const rtt of [0.01, 0.01, 0.01]) calm.update("a", other, rtt);
  for (const rtt of [0.01, 0.01, 5]) late.update("a", other, rtt);
  expect(late.coordinate).toEqual(calm.coordinate);
});

test("the coordinate stays valid for arbitrary peer coordinates", async () => {
  const any = fc.double({ noNaN: false });
  const coordinate = fc.record({
    Vec: fc.array(any, { minLength: 8, maxLength: 8 }),
    Error: any,
    Adjustment: any,
    Height: any,
  });
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(coordinate, fc.double({ min: 0, max: 10 })), { maxLength: 20 }),
      (updates) => {
        const client = new CoordinateClient(seededRng(1));
        for (const [other, rtt] of updates) client.update("a", other, rtt);
        expect(isValidCoordinate(client.coordinate)).toBe(true);
      },
    ),
  );
});

test("the measured RTT is the upper median of a node's last three samples", () => {
  const client = new CoordinateClient(seededRng(1));
  const medians = [2, 1, 0.5, 3, 4].map((rtt) => {
    client.update("a", originCoordinate, rtt);
    return client.rttSeconds("a");
  });
  expect(medians).toEqual([2, 2, 1, 1, 3]);
  client.forget("a");
  expect(client.rttSeconds("a")).toBeUndefined();
});

test("coincident nodes separate along the first axis if the random direction has no length", () => {
  const client = new CoordinateClient({ ...seededRng(1), below: (limit) => limit / 2 });
  client.update("a", originCoordinate, 0.08);
  expect(client.coordinate.Vec.map((value) => value.toFixed(2)).join(" ")).toBe(
    "0.01 0.00 0.00 0.00 0.00 0.00 0.00 0.00",
  );
});

test.each([
  { extremePercent: 0, digest: "d8567e23" },
  { extremePercent: 3, digest: "1cbc42d3" },
])(
  "samples with $extremePercent in 100 extreme numbers keep their results and random draws",
  ({ extremePercent, digest }) => {
    expect(digestOfResults(20, (rng) => coordinateHistory(rng, extremePercent))).toBe(digest);
  },
);
