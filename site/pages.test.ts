import { expect, test } from "bun:test";
import { navigationOf, sitePathOf, siteLink } from "./pages.ts";

test.each([
  ["docs/dns.md", "dns.md"],
  ["docs/README.md", "index.md"],
  ["docs/internals/README.md", "internals/index.md"],
  ["bench/README.md", "bench/index.md"],
  ["ARCHITECTURE.md", "ARCHITECTURE.md"],
])("%s is found at %s", (page, location) => {
  expect(sitePathOf(page)).toBe(location);
});

test.each([
  { page: "docs/dns.md", link: "tls.md#https", href: "/tls.md#https" },
  { page: "docs/dns.md", link: "../bench/README.md#dns", href: "/bench/index.md#dns" },
  { page: "docs/zh/dns.md", link: "../README.md", href: "/index.md" },
  { page: "bench/README.md", link: "../docs/dns.md", href: "/dns.md" },
  { page: "docs/dns.md", link: "#settings", href: "#settings" },
  { page: "docs/dns.md", link: "https://example.com/a.md", href: "https://example.com/a.md" },
])("$link on $page leads to $href", ({ page, link, href }) => {
  expect(siteLink(page, link)).toEqual({ href });
});

test("a link to a file that is not a page shows it as plain text", () => {
  expect(siteLink("docs/client.md", "../examples/a.ts")).toEqual({
    href: "/files/examples/a.ts.txt",
    file: "examples/a.ts",
  });
});

test("the navigation has the groups and pages of an index", () => {
  const text =
    "# All\n\n[no](a.md)\n\n## Run\n\n| Page |\n|---|\n| [DNS](dns.md) | [x](y.md) |\n\n## Text\n\nNo table.\n";
  expect(navigationOf("docs/README.md", text)).toEqual([
    { text: "Run", items: [{ text: "DNS", link: "/dns" }] },
  ]);
});
