import { DecodeError } from "../../lib/errors.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { describe, expect, test } from "bun:test";
import { checkBody, serviceBody } from "./agent-body.ts";
import type { RoutedRequest } from "../types.ts";

function requestWith(body: object): RoutedRequest {
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  // Only the body is read here.
  return { body: () => Promise.resolve(bytes) } as unknown as RoutedRequest;
}

/** Recorded from 1.16.4. */
describe("H2PING checks use TLS by default", () => {
  test.each([
    { check: { H2PING: "h:1" }, tls: true },
    { check: { h2ping: "h:1" }, tls: true },
    { check: { H2PING: "h:1", H2PingUseTLS: false }, tls: false },
    { check: { H2PING: "h:1", h2ping_use_tls: false }, tls: false },
    { check: { H2PING: "h:1", h2ping_use_tls: true }, tls: true },
    { check: { HTTP: "http://h" }, tls: false },
  ])("$check", async ({ check, tls }) => {
    expect((await checkBody(requestWith({ Name: "c", ...check }))).value.type.H2PingUseTLS).toBe(tls);
    const { Check, Checks } = (await serviceBody(requestWith({ Name: "s", Check: check, Checks: [check] })))
      .value;
    expect([Check, ...(Checks ?? [])].map((one) => one?.H2PingUseTLS)).toEqual([tls, tls]);
  });
});

test("unknown fields in a service's checks are rejected", async () => {
  expect(await rejection(serviceBody(requestWith({ Name: "s", Checks: [{ Bogus: 1 }] })))).toThrow(
    new DecodeError('json: unknown field "Bogus"'),
  );
});
