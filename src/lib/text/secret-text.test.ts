import { expect, test } from "bun:test";
import { holdsSecret, isSecret } from "./secret-text.ts";

test("recognizes the names of secrets", () => {
  const keys = ["db/password", "secrets/stripe", "app/apiKey", "db/pass", "app/jwt", "ssh_key", "token_prod"];
  const fields = ["DB_PASSWD", "db2Pass", "secretTTL", "client_assertion", "serviceaccountjwt", "PrivatePem"];
  const plain = [
    "app/color",
    "proxy/bypass",
    "Passing",
    "JWTSupportedAlgs",
    "TokenLocality",
    "ClaimAssertions",
    "MaxTokenTTL",
  ];
  expect([...keys, ...fields, ...plain].filter(isSecret)).toEqual([...keys, ...fields]);
});

test("recognizes text with a secret", () => {
  const secret = [
    "jwt: a\nb: 1",
    '{"ssh_key":"a"}',
    "token_prod=a",
    "redis://:a@db",
    "Bearer a",
    "BEGIN PRIVATE KEY",
  ];
  const plain = ["color: blue", "https://db:5432/a@b", "bypass = true"];
  expect([...secret, ...plain].filter(holdsSecret)).toEqual(secret);
});
