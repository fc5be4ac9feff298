import { expect, expectTypeOf, test } from "bun:test";
import {
  localName,
  qualify,
  type LocalName,
  type QualifiedId,
  type QualifiedName,
} from "../../domain/qualified-name.ts";
import { ServiceSpecificRequest } from "../structs/catalog.ts";

test("the type checker tells bare and qualified names apart", () => {
  const qualified = qualify("team", "web");
  const { ServiceName } = ServiceSpecificRequest.make({ ServiceName: localName(qualified) });
  expect(ServiceName).toBe("web");
  expectTypeOf(qualified).not.toExtend<typeof ServiceName>();
  expectTypeOf(qualified).not.toExtend<LocalName | QualifiedId>();
  expectTypeOf(ServiceName).not.toExtend<QualifiedName>();
  expectTypeOf(localName(qualified)).not.toExtend<QualifiedName>();
});
