import { expect, test } from "bun:test";
import { readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { haveLinux } from "../../../tools/harness/host-needs.ts";
import { pidScope } from "./pid-scope.ts";

test.if(haveLinux())("containers with one hostname differ in their PID namespace", () => {
  expect(pidScope().split(" ")).toEqual([hostname(), expect.any(String), readlinkSync("/proc/self/ns/pid")]);
});
