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
