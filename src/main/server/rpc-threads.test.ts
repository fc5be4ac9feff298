import { expect, test } from "bun:test";
import { mayBeServer } from "./rpc-threads.ts";

test("the Raft configuration identifies servers by IP address", () => {
  const servers = [{ address: "10.0.0.1:8300" }, { address: "[fd00::1]:8300" }];
  const hosts = ["10.0.0.1", "fd00::1", "10.0.0.2"];
  expect(hosts.map((host) => mayBeServer(servers, host))).toEqual([true, true, false]);
});

test("any peer may be the leader of a joining server", () => {
  expect(mayBeServer([], "10.0.0.1")).toBe(true);
});
