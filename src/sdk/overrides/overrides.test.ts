import { expect, test } from "bun:test";
import type { Exchange } from "../exchange.ts";
import { openOverrides } from "./overrides.ts";
import { rejection } from "../../lib/testing/rejection.ts";

test.each(["serviceId", "tag", "namespace"])("the target field %s is refused, not ignored", async (name) => {
  const overrides = openOverrides({} as Exchange);
  const target = { service: "web", [name]: "x" };
  const message = `unknown target field "${name}"`;
  expect(await rejection(overrides.drain(target))).toThrow(message);
  expect(await rejection(overrides.undrain(target))).toThrow(message);
  expect(await rejection(overrides.setWeight(target, 2))).toThrow(message);
  expect(await rejection(overrides.resetWeight(target))).toThrow(message);
});

test.each(["duration", "filter", "dc"])("the option %s is refused, not ignored", async (name) => {
  const overrides = openOverrides({} as Exchange);
  const target = { service: "web" };
  const options = { token: "t", [name]: "x" };
  const message = `unknown option "${name}"`;
  expect(await rejection(overrides.drain(target, options))).toThrow(message);
  expect(await rejection(overrides.undrain(target, options))).toThrow(message);
  expect(await rejection(overrides.setWeight(target, 2, options))).toThrow(message);
  expect(await rejection(overrides.resetWeight(target, options))).toThrow(message);
  expect(await rejection(overrides.list(target, options))).toThrow(message);
});

test("list refuses an unknown selector field", async () => {
  const selector = { node: "c1", name: "web" };
  expect(await rejection(openOverrides({} as Exchange).list(selector))).toThrow(
    'unknown selector field "name"',
  );
});

test("the fields of an instance do not narrow a service", async () => {
  const target = { service: "web", tags: ["v2"] };
  expect(await rejection(openOverrides({} as Exchange).drain(target))).toThrow('unknown target field "tags"');
});
