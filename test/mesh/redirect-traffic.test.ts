/** The rules of `connect redirect-traffic` route connections alike with `nft` and with `iptables`. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { haveProgram } from "../../tools/harness/needs.ts";
import { run } from "../../tools/harness/programs.ts";
import { namespacesMissing } from "../../tools/harness/test-network.ts";

const missing = namespacesMissing();
if (missing !== undefined) console.warn(`skipped: traffic redirection: ${missing}`);
const hasTools =
  missing === undefined &&
  ["nft", "iptables", "curl"].map((name) => haveProgram(name, ["-V"])).every(Boolean);

test.skipIf(!hasTools).each([
  { user: "65534", usesNft: true },
  { user: "nobody", usesNft: false },
])(
  "redirects all but the excluded traffic, with the user $user excluded",
  async ({ user, usesNft }) => {
    const script = join(import.meta.dirname, "../support/redirected-host.ts");
    expect(JSON.parse(await run("unshare", ["--net", process.execPath, script, user]))).toEqual({
      outbound: "outbound",
      loopback: "app",
      dns: "dns",
      excludedPort: "excluded",
      excludedNetwork: "app",
      proxyUser: "app",
      excludedUser: "app",
      inbound: "inbound",
      excludedInbound: "excluded",
      usesNft,
    });
  },
  120_000,
);
