import { expect, test } from "bun:test";
import { testSeed } from "../../../test/support/seed.ts";
import { wanRoundTripMsMax } from "../wan.ts";
import { runFederationSeed } from "./run.ts";

test.each([
  { distantMs: 10, tlsRoundTrips: 0 },
  { distantMs: wanRoundTripMsMax, tlsRoundTrips: 2 },
])(
  "reads stay available while servers freeze, and prefer a healthy datacenter $distantMs ms away",
  (wan) => {
    const { violations, readCount } = runFederationSeed(testSeed, { brief: true, wan });
    expect(violations).toEqual([]);
    expect(readCount).toBeGreaterThan(100);
  },
  600_000,
);
