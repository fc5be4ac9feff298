import { expect, test } from "bun:test";
import { authorizerOf } from "../../src/http/testing/in-process.ts";

const page = await Bun.file(new URL("../../docs/build/integrations.md", import.meta.url)).text();

test.each([
  ["Patroni", "key:write", "service/pg-main/ service/pg-main/leader", "service/pg-main2/leader"],
  ["Patroni", "service:write", "pg-main", "pg-main2"],
  ["OpenTofu", "key:write", "tf/app tf/app/.lock tf/app-env:test", "tf/app-prod"],
  [
    "Spring Cloud",
    "key:read",
    "config/application/a config/orders/a config/orders,dev/a",
    "config/billing/password",
  ],
] as const)("the policy for %s has %s only on its own names", (...[tool, permission, own, foreign]) => {
  const authorizer = authorizerOf(page.split(`### ${tool}\n`)[1]!.split(/```(?:hcl)?/u)[1]!);
  expect([...own.split(" "), foreign].filter((name) => authorizer.may(permission, name))).toEqual(
    own.split(" "),
  );
});
