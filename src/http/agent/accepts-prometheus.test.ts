import { expect, test } from "bun:test";
import { acceptsPrometheus } from "./accepts-prometheus.ts";

test.each([
  ["application/json, Application/OpenMetrics-Text;version=1.0.0", true],
  ["text/plain;version=0.0.4;q=0.5,*/*;q=0.1", true],
  ["text/plain; version=0.4.0", true],
  ["application/json, text/plain, */*", false],
  ["", false],
])("Accept: %s selects the Prometheus format: %p", (accept, isScrape) => {
  expect(acceptsPrometheus(accept)).toBe(isScrape);
});
