import { expect, test } from "bun:test";
import { statsConfig } from "./stats-tags.ts";

/** Segments of a cluster name in Consul's tag regexes; `@` stands for the segment. */
const parts = {
  custom_hash: "(?:@~)?",
  service_subset: String.raw`(?:@\.)?`,
  service: String.raw`@\.`,
  namespace: String.raw`@\.`,
  partition: String.raw`(?:@\.)?`,
  datacenter: String.raw`@\.`,
  routing_type: String.raw`@\.`,
  trust_domain: "@",
} as const;

/** Builds the unoptimized regex for one segment, as the oracle for the optimized one. */
function plain(label: string, start: string): RegExp {
  const texts = Object.entries(parts).map(([name, text]) => {
    if (name === "routing_type" && ["partition", "datacenter"].includes(label)) {
      return String.raw`internal[^.]*\.`;
    }
    return text.replace("@", name === label ? "([^.]+)" : "[^.]+");
  });
  return new RegExp(String.raw`^cluster\.${start}(${texts.join("")}\.consul\.)`, "u");
}

const domain = "11111111-2222-3333-4444-555555555555.consul";
const names = ["", "v1.", "v1.part."].flatMap((more) =>
  ["", "0a1b2c~", "passthrough~", "passthrough~0a1b2c~"].flatMap((hash) =>
    ["internal", "internal-v1", "query"].map((type) => `${hash}${more}db.default.dc1.${type}.${domain}`),
  ),
);
const metrics = [
  ...names,
  "local_app",
  "local_agent",
  `local_app.default.dc1.internal.${domain}`,
  `db.default.east.external.${domain}`,
  `db.default.part.east.external.${domain}`,
  "consul.default.dc1.internal.x.consul",
  "db.dc1.external.x.consul",
].map((name) => `cluster.${name}.upstream_rq_time`);

const groups = (pattern: RegExp, metric: string): readonly unknown[] => [...(pattern.exec(metric) ?? [])];

const { stats_tags: tags } = statsConfig({ given: [], fixedTags: {}, omitsDeprecated: false });
const patterns = new Map(
  (tags as readonly { tag_name: string; regex: string }[]).map((tag) => [tag.tag_name, tag.regex]),
);

/** Unoptimized regexes for listener names; `@` stands for a segment. */
const upstreamRules = {
  service: String.raw`upstream(?:_peered)?\.((@)(?:\.@)?(?:\.@)?\.@\.)`,
  datacenter: String.raw`upstream\.(@(?:\.@)?(?:\.@)?\.(@)\.)`,
  peer: String.raw`upstream_peered\.(@(?:\.@)?\.(@)\.)`,
  namespace: String.raw`upstream(?:_peered)?\.(@(?:\.(@))?(?:\.@)?\.@\.)`,
  partition: String.raw`upstream\.(@(?:\.@)?(?:\.(@))?\.@\.)`,
} as const;

test.each(Object.entries(upstreamRules))(
  "the listener tag %s matches the unoptimized regex",
  (label, rule) => {
    const found = new RegExp(patterns.get(`consul.upstream.${label}`) ?? "", "u");
    const wanted = new RegExp(String.raw`^(?:tcp|http)\.${rule.replaceAll("@", "[^.]+")}`, "u");
    const upstreamNames = [
      "db.dc1",
      "db.default.dc1",
      "db.default.part.dc1",
      "db.default.part.dc1.more",
      "db",
    ];
    const listeners = ["tcp.upstream", "http.upstream", "http.upstream_peered", "http.public_listener"];
    for (const listener of listeners) {
      for (const upstreamName of upstreamNames) {
        const metric = `${listener}.${upstreamName}.downstream_rq_total`;
        expect([metric, ...groups(found, metric)]).toEqual([metric, ...groups(wanted, metric)]);
      }
    }
  },
);

test("tags match the unoptimized regexes for all name forms", () => {
  for (const label of Object.keys(parts)) {
    const now = new RegExp(patterns.get(`consul.destination.${label}`) ?? "", "u");
    const before = new RegExp(patterns.get(`consul.${label}`) ?? "", "u");
    for (const metric of metrics) {
      expect([label, ...groups(now, metric)]).toEqual([
        label,
        ...groups(plain(label, "(?:passthrough~)?"), metric),
      ]);
      if (label !== "partition") {
        expect([label, ...groups(before, metric)]).toEqual([label, ...groups(plain(label, ""), metric)]);
      }
    }
  }
  const targets = ["target", "full_target"].map(
    (name) =>
      new RegExp(patterns.get(`consul.${name}`) ?? "", "u").exec(
        `cluster.v1.db.default.dc1.internal.${domain}.x`,
      )?.[2],
  );
  expect(targets).toEqual([
    "v1.db.default.dc1",
    `v1.db.default.dc1.internal.${domain.replace(".consul", "")}`,
  ]);
});
