/** Tests that a caller with fewer permissions than a mirror's creator cannot misuse it or learn from it. */
import { expect, test } from "bun:test";
import { Sites } from "../mirrors/sites.ts";

const pem = (label: string): string => `-----BEGIN ${label}-----\nMAA=\n-----END ${label}-----\n`;
const ClientCert = pem("CERTIFICATE");
const stored = { From: ["https://hub", "https://hub2"], Prefix: "app/web/", TargetPrefix: "copy/" };
const credentials = [
  ["token", { Token: "s3cr3t" }, {}],
  ["client key", { TLS: { ClientCert, PrivateKey: pem("PRIVATE KEY") } }, { TLS: { ClientCert } }],
] as const;

test.each(credentials)("an update reads nothing new with the stored %s", async (name, given, kept) => {
  const site = await new Sites().add("site");
  const update = (fields: object): Promise<string> =>
    site.outcome("PUT mirror/m", { ...stored, ...kept, ...fields });
  const widenings = [
    { From: ["https://elsewhere"] },
    { Prefix: "app/" },
    { Prefix: "payroll/" },
    { SourceNamespace: "other" },
  ];
  for (const fields of widenings) {
    await site.ok("PUT mirror/m", { ...stored, ...given });
    expect(await update(fields)).toMatch(new RegExp(`^400 .* needs the ${name} again`, "u"));
    expect(await update({ ...fields, ...given })).toStartWith("200");
  }
  await site.ok("PUT mirror/m", { ...stored, ...given });
  const narrower = { From: ["https://hub2"], Prefix: "app/web/eu", TargetPrefix: "moved/", Delay: "1m" };
  expect(await update(narrower)).toStartWith("200");
});

test("the feeds of a folder name nothing that the token may not read", async () => {
  const sites = new Sites();
  const [, site] = [await sites.add("hub"), await sites.add("site")];
  for (const name of ["open", "closed"])
    await site.ok(`PUT mirror/${name}`, { From: ["hub"], Prefix: `${name}/`, TargetPrefix: `app/${name}/` });
  await sites.clock.pass(50);
  const rules = `key_prefix "app/" { policy = "read" } key_prefix "app/closed/" { policy = "deny" }`;
  expect(await site.ok("GET mirrors/feeds?folder=app/")).toContain("closed/");
  const feeds = await site.outcome("GET mirrors/feeds?folder=app/", "", rules);
  expect(feeds).toContain("open/");
  expect(feeds).not.toContain("closed/");
});
