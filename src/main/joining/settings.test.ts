import { expect, test } from "bun:test";
import { parseSource } from "../../config/sources.ts";
import { renderSecurityFile } from "./settings.ts";

test.each(["a${b", 'a${"b"}', "\\${\\}"])("%s is read back as it was written", (value) => {
  const settings = { data_dir: value, retry_join: [value] };
  expect(parseSource({ name: "a.hcl", format: "hcl", text: renderSecurityFile(settings) }).tree).toEqual(
    settings,
  );
});
