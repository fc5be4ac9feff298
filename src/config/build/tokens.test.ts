import { expect, test } from "bun:test";
import { tokenKeys, tokenKinds } from "../../domain/agent-tokens.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import { withSetting } from "../settings.ts";
import { testLoad } from "../testing/kit.ts";

test.each([...tokenKinds])("the configuration does not offer the %s token", (kind) => {
  const file = withSetting({}, tokenKeys[kind], "s3cret");
  const { config, tokens } = testLoad("-config-file f.json", { "f.json": file });
  expect(tokens).toEqual({ [kind]: "s3cret" });
  expect(stringifyExact([config, config.settings.tree])).not.toContain("s3cret");
  // @ts-expect-error: the type of the settings has no such key
  expect(config.settings.text("acl.tokens.agent")).toBeUndefined();
});
