/** Renders the chart, and validates it and the manual's examples against Kubernetes' schemas. */
import { afterAll, expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { blocksOf } from "../../support/manual/steps.ts";
import { run } from "./command.ts";
import { chart, findManifest, parseManifests, render } from "./manifests.ts";
import { blocksUnder } from "./manual.ts";
import { toolCache } from "../../../tools/harness/tool-cache.ts";

const root = join(import.meta.dirname, "../../..");
const { version } = parse(readFileSync(join(chart, "Chart.yaml"), "utf8")) as { readonly version: string };
const slowMs = 300_000;
const validatorVersion = "1.37.0";
/** The oldest version that Chart.yaml admits, and the newest with schemas. */
const kubernetesVersions = ["1.26", "1.37"];
const everything = [
  "--set=client.enabled=true,backup.enabled=true,metrics.podMonitor.enabled=true,server.antiAffinity=required",
  "--set=dns.useCache=true,dns.coreDNS.enabled=true,dns.clusterIP=10.43.0.53,image.pullSecrets={pull},server.configSecrets={more}",
  "--set=jobs.nodeSelector.pool=a,jobs.podAnnotations.a=b,server.podLabels.a=b,server.tolerations[0].operator=Exists",
  "--set=server.storage.className=fast,server.priorityClassName=high,service.annotations.a=b",
];
const ownSecrets = "--set=acl.existingSecret=a,gossip.existingSecret=g,tls.existingSecret=t";

const scratch = mkdtempSync(join(tmpdir(), "proconsul-chart-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

function saved(name: string, text: string): string {
  writeFileSync(join(scratch, name), text);
  return join(scratch, name);
}

/** The validator's command line, with caches: it would parse its files again for each manifest and version. */
const validatorScript = `
import functools, sys
from kubernetes_validate import utils, __main__ as cli
for name in ["all_versions", "schema_contents", "resources_from_file"]:
    setattr(utils, name, functools.cache(getattr(utils, name)))
sys.exit(cli.main())`;

/** Runs kubernetes-validate, which pip installs once. Returns its warnings; rejects if a manifest is invalid. */
async function validate(text: string): Promise<string> {
  const folder = join(toolCache, `kubernetes-validate-${validatorVersion}`);
  if (!existsSync(folder)) {
    mkdirSync(`${folder}.new`, { recursive: true });
    const wanted = [`--target=${folder}.new`, `kubernetes-validate==${validatorVersion}`];
    await run("python3", "-m", "pip", "install", "--quiet", "--no-compile", "--upgrade", ...wanted);
    renameSync(`${folder}.new`, folder);
  }
  const flags = ["--strict", "--quiet", ...kubernetesVersions.flatMap((version) => ["-k", version])];
  return run(
    "env",
    `PYTHONPATH=${folder}`,
    "python3",
    "-c",
    validatorScript,
    ...flags,
    saved("all.yaml", text),
  );
}

test(
  "the chart, the manual's values and the plain manifests fit Kubernetes' schemas",
  async () => {
    const page = ["operate/kubernetes.md", "reference/containers.md"].flatMap((name) =>
      blocksOf(readFileSync(join(root, "docs", name), "utf8")),
    );
    const examples = page.filter(
      ({ language, text }) => language === "yaml" && !/^(global|apiVersion):/u.test(text),
    );
    expect(examples.length).toBeGreaterThan(3);
    const install = page.flatMap(({ text }) => /^helm install proconsul \S+ (.*)$/mu.exec(text)?.[1] ?? []);
    expect(install).toHaveLength(1);
    const variants = [
      install.flatMap((flags) => flags.split(" ")),
      examples.map(({ text }, index) => `--values=${saved(`values-${index}.yaml`, text)}`),
      everything,
      [...everything, "--set=acl.enabled=false,tls.enabled=false,gossip.enabled=false"],
    ];
    const texts = await Promise.all(variants.map((flags) => render(...flags)));
    texts.push(...page.map(({ text }) => text).filter((text) => text.startsWith("apiVersion:")));
    const unique = new Set(texts.flatMap(parseManifests).map((manifest) => JSON.stringify(manifest)));
    const warnings = (await validate([...unique].join("\n---\n"))).trim().split("\n");
    // PodMonitor is a custom resource.
    expect(warnings.filter((line) => !line.includes("kind PodMonitor"))).toEqual([]);
    const misspelled = "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {port: 1}}";
    expect(await validate(misspelled).catch(String)).toContain("did not validate");
    expect(await run("helm", "lint", "--strict", chart)).toContain("0 chart(s) failed");
  },
  slowMs,
);

test(
  "rendering is repeatable and contains no Secret; a changed Job gets a new name",
  async () => {
    const [first, second, changed] = await Promise.all([
      render(),
      render("--is-upgrade"),
      render("--set=image.tag=next"),
    ]);
    expect(second).toBe(first);
    expect(parseManifests(first).map(({ kind }) => kind)).not.toContain("Secret");
    const jobNames = [first, changed].flatMap(parseManifests).filter(({ kind }) => kind === "Job");
    expect(new Set(jobNames.map(({ metadata }) => metadata.name)).size).toBe(4);
  },
  slowMs,
);

test.each([
  ["image.tag=", "proconsul:99.0.0-full"],
  ["image.tag=full", "proconsul:full"],
  [`image.digest=sha256:${"a".repeat(64)}`, `proconsul@sha256:${"a".repeat(64)}`],
  ["server.ui=true", "proconsul:99.0.0-full"],
])(
  "with %s, all pods of a later chart run %s",
  async (values, image) => {
    const later = join(scratch, "later");
    cpSync(chart, later, { recursive: true });
    saved("later/Chart.yaml", "{apiVersion: v2, name: proconsul, version: 99.0.0+build}");
    const text = await run("helm", "template", "a", later, ...everything, `--set=${values}`);
    expect([...new Set(text.match(/(?<= image: ")[^"]+/gu))]).toEqual([image]);
  },
  slowMs,
);

test.each([
  ["image.tag=", undefined],
  ["image.tag=custom", undefined],
  [`image.tag=${version}-full`, undefined],
  [`image.tag=${version}-native-full`, undefined],
  ["image.tag=0.9.0-full", `${version}-full`],
  ["image.tag=0.9.0-native-full", `${version}-native-full`],
  ["image.tag=1.0.0-rc.0-native-full", `${version}-native-full`],
  [`image.tag=0.9.0-full,image.digest=sha256:${"a".repeat(64)}`, undefined],
])(
  "with %s, the notes ask for the tag %p",
  async (values, tag) => {
    const notes = await run("helm", "install", "a", chart, "--dry-run=client", `--set=${values}`);
    expect(/WARNING: .* --set image\.tag=(\S*)/su.exec(notes)?.[1]).toBe(tag);
  },
  slowMs,
);

test("the manual builds, installs and upgrades to the native image of the chart's version", () => {
  for (const heading of ["Install the Helm chart", "Upgrade and go back"]) {
    const tags = blocksUnder(heading)[0]?.match(/(?<=proconsul:|image\.tag=)\S+/gu) ?? [];
    expect([...tags]).toEqual(Array.from({ length: 3 }, () => `${version}-native-full`));
  }
});

test(
  "a parent chart can switch the chart, and include it twice",
  async () => {
    cpSync(chart, join(scratch, "parent/charts/proconsul"), { recursive: true });
    const dependencies = ["one", "two", "unused"].map((alias) => ({
      name: "proconsul",
      // Unlike "*", this matches a prerelease.
      version: ">=0.0.0-0",
      alias,
      condition: `${alias}.enabled`,
    }));
    saved(
      "parent/Chart.yaml",
      JSON.stringify({ apiVersion: "v2", name: "parent", version: "1.0.0", dependencies }),
    );
    const values = "--set=global.a=b,one.enabled=true,two.nameOverride=two,unused.enabled=false";
    const manifests = parseManifests(await run("helm", "template", "shop", join(scratch, "parent"), values));
    expect(manifests.filter(({ kind }) => kind === "StatefulSet")).toMatchObject(
      ["proconsul", "two"].map((name) => ({
        metadata: { name: `shop-${name}-server` },
        spec: { selector: { matchLabels: { "app.kubernetes.io/name": name } } },
      })),
    );
  },
  slowMs,
);

test("one service of the Compose file builds the image", () => {
  const text = readFileSync(join(root, "deploy/docker/compose.yaml"), "utf8");
  const { services } = parse(text, { merge: true }) as {
    readonly services: Readonly<Record<string, object>>;
  };
  expect(Object.values(services).filter((service) => "build" in service)).toHaveLength(1);
});

test(
  "the longest release name, with a leading digit and a dot, gives valid names",
  async () => {
    const manifests = parseManifests(
      await run("helm", "template", "1.x".padEnd(53, "y"), chart, ...everything),
    );
    for (const { kind, metadata } of manifests) {
      // Controllers append 11 characters to these.
      const lengthMax = kind === "StatefulSet" || kind === "CronJob" ? 52 : 63;
      expect(metadata.name).toMatch(/^[a-z][-a-z0-9]*[a-z0-9]$/u);
      expect(metadata.name.length).toBeLessThanOrEqual(lengthMax);
    }
  },
  slowMs,
);

test(
  "only the Job that creates the Secrets starts without them",
  async () => {
    const text = await render("--set=gossip.existingSecret=g");
    const optional = [...text.matchAll(/path: (\S+)\s+name: \S+\s+optional: true/gu)];
    expect(optional.map(([, path]) => path)).toEqual(["metrics", "ca.crt"]);
  },
  slowMs,
);

test(
  "with secrets of the user's own, no pod may call Kubernetes",
  async () => {
    expect(await render(ownSecrets)).not.toMatch(/ServiceAccount$|serviceAccountName|kind: Role/mu);
  },
  slowMs,
);

test(
  "empty lists of peers admit only the release",
  async () => {
    const manifests = parseManifests(await render('--set-json=networkPolicy={"apiFrom":[],"dnsFrom":[]}'));
    expect(findManifest(manifests, "NetworkPolicy").spec?.ingress?.map(({ from }) => from.length)).toEqual([
      1, 1,
    ]);
  },
  slowMs,
);

test(
  "server.config can turn off what the chart turns on",
  async () => {
    const manifests = parseManifests(await render("--set=server.config.auto_reload_config=false"));
    expect(findManifest(manifests, "ConfigMap").data?.["agent.json"]).toContain(
      '"auto_reload_config": false',
    );
  },
  slowMs,
);

test.each([
  ["server.ui=true", 135],
  ["server.config.quorum_wait_time=4m30s", 555],
  ["server.config.quorum_wait_time=0s", 15],
])(
  "with %s, a server has %d seconds to stop",
  async (values, seconds) => {
    const servers = findManifest(parseManifests(await render(`--set=${values}`)), "StatefulSet");
    expect(servers.spec?.template?.spec.terminationGracePeriodSeconds).toBe(seconds);
  },
  slowMs,
);

test.each([
  ["server.config.quorum_wait_time=1d", "unknown unit"],
  ["server.replica=3", "replica"],
  ["server.replicas=0", "replicas"],
  ["backup.keep=0", "keep"],
  ["dns.coreDNS.enabled=true", "dns.clusterIP"],
  ["metrics.enabled=false,metrics.podMonitor.enabled=true", "metrics.enabled"],
])(
  "%s is refused",
  async (values, cause) => {
    expect(await render(`--set=${values}`).then(() => "rendered", String)).toContain(cause);
  },
  slowMs,
);
