import { expect, test } from "bun:test";
import { loadProfiles } from "./profiles.ts";

const temporary = "aws_access_key_id = OLD\naws_session_token = T\nregion = r\n";
const permanent = "aws_access_key_id = NEW\n";

test.each([
  ["an appended key", [`${temporary}[default]\n${permanent}`, ""], ["NEW", "", "r"]],
  ["a key in each file", [permanent, temporary], ["NEW", "", "r"]],
  ["an appended region", [`${temporary}[default]\nregion = s`, ""], ["OLD", "T", "s"]],
  ["a token on its own", [permanent, "aws_session_token = U"], ["NEW", "U", ""]],
])("a session token stays with its key: %s", async (_name, [credentials, config], expected) => {
  const profiles = await loadProfiles({
    environment: (name) => (name === "HOME" ? "/home" : ""),
    readFile: async (path) => `[default]\n${path.endsWith("credentials") ? credentials : config}`,
  });

  expect(["aws_access_key_id", "aws_session_token", "region"].map(profiles("default"))).toEqual(expected);
});
