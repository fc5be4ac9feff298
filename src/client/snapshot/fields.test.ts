import { expect, test } from "bun:test";
import { changedPaths } from "./fields.ts";

test.each([
  ["PassiveHealthCheck", "EnforcingConsecutive5xx", 1],
  ["PassiveHealthCheck", "ConsecutiveGatewayFailure", 1],
  ["PassiveHealthCheck", "MaxEjectionPercent", 1],
  ["PassiveHealthCheck", "BaseEjectionTime", 1],
  ["Limits", "MaxConnections", 1],
  ["PassiveHealthCheck", "MaxFailures", 0],
])("%s.%s = 0 and its absence have %d differences", (block, name, count) => {
  expect(changedPaths({ Defaults: {} }, { Defaults: { [block]: { [name]: 0 } } })).toHaveLength(count);
});
