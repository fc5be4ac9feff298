import { expect, test } from "bun:test";
import type { Exchange } from "../exchange.ts";
import { openOverrides } from "./overrides.ts";

test.each(["serviceId", "tag", "namespace"])("the target field %s is refused, not ignored", async (name) => {
  const overrides = openOverrides({} as Exchange);
  const target = { service: "web", [name]: "x" };
  const message = `unknown target field "${name}"`;
  await expect(overrides.drain(target)).rejects.toThrow(message);
  await expect(overrides.undrain(target)).rejects.toThrow(message);
  await expect(overrides.setWeight(target, 2)).rejects.toThrow(message);
  await expect(overrides.resetWeight(target)).rejects.toThrow(message);
});
