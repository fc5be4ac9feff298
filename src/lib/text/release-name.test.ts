import { expect, test } from "bun:test";
import { releaseOf } from "./release-name.ts";

test.each([
  ["v0.9", "0.9"],
  ["0.10.0", "0.10"],
  ["1.0.0-rc.3-native-full", "1.0.0-rc.3"],
  ["1.0", "1.0"],
  ["v1.0.0-rc.4", "1.0.0-rc.4"],
  ["1.0.0-rc.5", "1.0.0-rc.5"],
  ["1.0.0-rc.6", "1.0.0-rc.6"],
  ["1.0.0-rc.10", "1.0.0-rc.6"],
  ["1.0.0+abc", "1.0.0-rc.6"],
  ["v1.16.4", "consul"],
  ["0.9.1.2", "0.9.1.2"],
  ["latest", "latest"],
])("the version %s names the release %s", (version, release) => {
  expect(releaseOf(version)).toBe(release);
});
