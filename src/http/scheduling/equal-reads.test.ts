import { expect, test } from "bun:test";
import type { HttpRequest } from "../types.ts";
import { requestKey, Variant } from "./equal-reads.ts";

const read = (headers: Record<string, string> = {}): HttpRequest =>
  ({ method: "GET", path: "/v1/kv/a", search: "", header: (name: string) => headers[name] }) as HttpRequest;

test("reads are equal only if they agree in every header that the handler has read", () => {
  const names = ["x-consul-token", "authorization", "x-consul-namespace", "accept-encoding", "cache-control"];
  const reads = [
    read(),
    ...names.flatMap((name) => ["", "a", "undefined"].map((value) => read({ [name]: value }))),
  ];
  for (const first of reads) {
    const variant = new Variant();
    for (const name of names) variant.add(name, first.header(name));
    const equal = reads.filter(
      (one) => requestKey(one, {}) === requestKey(first, {}) && variant.matches(one),
    );
    expect(equal).toEqual([first]);
  }
});

test("the agent's default token is part of the key, and a long read has none", () => {
  expect(requestKey(read(), { agentToken: () => "a" })).not.toBe(
    requestKey(read(), { agentToken: () => "b" }),
  );
  expect(requestKey(read({ authorization: "a".repeat(2_048) }), {})).toBeUndefined();
});
