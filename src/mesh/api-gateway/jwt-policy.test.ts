import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { APIGateway } from "../../wire/structs/config/api-gateway.ts";
import { IntentionJWTRequirement } from "../../wire/structs/config/intentions.ts";
import { requiredProviders } from "./jwt-policy.ts";

/** Parses `PROVIDER PATH=VALUE …`; "" has no provider. */
function jwt(text: string): JsonObject {
  const [Name = "", ...claims] = text.split(" ");
  const VerifyClaims = claims
    .map((claim) => claim.split("="))
    .map(([path = "", Value = ""]) => ({ Path: [path], Value }));
  return { Providers: Name === "" ? [] : [{ Name, VerifyClaims }] };
}

test.each([
  ["", "", "", ""],
  ["a role=user", "", "", "a role=user"],
  ["a role=user", "b", "", "b"],
  ["a role=user", "", "a aud=shop", "a aud=shop role=user"],
  ["a role=user", "a role=admin aud=other", "a aud=shop", "a aud=shop role=admin"],
  ["", "b role=admin", "a", "a"],
])("default %j, route %j and override %j require %j", (...row) => {
  const [defaults, local, forced, expected] = row;
  const Listeners = [{ Default: { JWT: jwt(defaults) }, Override: { JWT: jwt(forced) } }];
  const found = (APIGateway.fromJson({ Listeners }, "").Listeners ?? []).flatMap((listener) =>
    requiredProviders(listener, [null, IntentionJWTRequirement.fromJson(jwt(local), "")]),
  );
  expect(found).toEqual([...(IntentionJWTRequirement.fromJson(jwt(expected), "").Providers ?? [])]);
});
