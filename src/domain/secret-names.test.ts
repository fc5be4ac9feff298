import { expect, test } from "bun:test";
import { looksSecret } from "./secret-names.ts";

test("recognizes the names of secrets, and not settings about them", () => {
  const secret = ["db/password", "DB_PASSWD", "secrets/stripe", "app/apiKey", "app/accessToken", "db/pass"];
  const plain = ["app/color", "auth/token_ttl", "proxy/bypass", "app/key", "tokenizer"];
  expect([...secret, ...plain].filter(looksSecret)).toEqual(secret);
});
