import { describe, expect, test } from "bun:test";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { renderMultiError } from "../../lib/go/multi-error.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { failureOf } from "../../../test/support/gossip-nodes.ts";
import { parseJoinAddress, resolveJoinAddress } from "./join-address.ts";

describe("join addresses", () => {
  test.each([
    { text: "10.0.0.1", node: undefined, host: "10.0.0.1", port: 8301 },
    { text: "10.0.0.1:7", node: undefined, host: "10.0.0.1", port: 7 },
    { text: "s1/10.0.0.1:7", node: "s1", host: "10.0.0.1", port: 7 },
    { text: "s1.dc1/server.example", node: "s1.dc1", host: "server.example", port: 8301 },
    { text: "::1", node: undefined, host: "::1", port: 8301 },
    { text: "[::1]", node: undefined, host: "::1", port: 8301 },
    { text: "[::1]:9", node: undefined, host: "::1", port: 9 },
    { text: "n/[fd00::2]:9", node: "n", host: "fd00::2", port: 9 },
  ])("$text", ({ text, ...expected }) => {
    expect(parseJoinAddress(text, 8301)).toEqual(expected);
  });

  test.each([
    { text: "/10.0.0.1", problem: "empty node name provided" },
    { text: "a:b", problem: 'strconv.ParseUint: parsing "b": invalid syntax' },
    { text: "a:70000", problem: 'strconv.ParseUint: parsing "70000": value out of range' },
  ])("is refused: $text", ({ text, problem }) => {
    expect(() => parseJoinAddress(text, 8301)).toThrow(problem);
  });

  test("a hostname resolves to all its addresses, each with the node name", async () => {
    const net = {
      ...new MemoryNet().host("10.0.0.9"),
      resolve: () => Promise.resolve(["10.0.0.1", "10.0.0.2"]),
    };
    expect(await resolveJoinAddress(net, "s1/servers:5", 8301)).toEqual([
      { to: { host: "10.0.0.1", port: 5 }, node: "s1" },
      { to: { host: "10.0.0.2", port: 5 }, node: "s1" },
    ]);
  });

  test("an empty hostname does not resolve to localhost", async () => {
    const net = { ...new MemoryNet().host("10.0.0.9"), resolve: () => Promise.resolve(["127.0.0.1"]) };
    expect(await failureOf(resolveJoinAddress(net, "", 1))).toContain("lookup : no such host");
  });

  test("reports an unresolvable hostname", async () => {
    const failure = new NetworkError("getaddrinfo ENOTFOUND x", {
      errno: "ENOTFOUND",
      address: undefined,
      cause: undefined,
    });
    const net = { ...new MemoryNet().host("10.0.0.9"), resolve: () => Promise.reject(failure) };
    expect(await failureOf(resolveJoinAddress(net, "x", 1))).toContain("lookup x: no such host");
  });
});

test("failures are listed in Consul's format", () => {
  expect(renderMultiError(["a"])).toBe("1 error occurred:\n\t* a\n\n");
  expect(renderMultiError(["a", "b"])).toBe("2 errors occurred:\n\t* a\n\t* b\n\n");
});
