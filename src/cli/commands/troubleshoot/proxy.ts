/** Validates the path from a local Envoy to one of its upstreams. */
import { clientFlags, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand } from "../../command.ts";
import { adminFlags, envoyAdmin, type EnvoyAdminClient } from "../../envoy/admin.ts";
import {
  checkCertificates,
  checkCounters,
  checkUpstream,
  type Finding,
  type UpstreamSelector,
} from "../../envoy/diagnosis.ts";
import { readDump } from "../../envoy/dump.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const troubleshootProxyCommand = defineCommand({
  usage: "troubleshoot proxy [options]",
  writes: "nothing",
  about: `Reads the configuration, certificates and statistics of the local Envoy, and reports why requests do not
reach an upstream.

    $ {program} troubleshoot proxy -upstream-envoy-id backend
    $ {program} troubleshoot proxy -upstream-ip 240.0.0.1

Use -upstream-ip with a transparent proxy. "{program} troubleshoot upstreams" lists names and addresses.`,
  flags: {
    ...clientFlags,
    format: formatFlag,
    ...serverFlags,
    ...adminFlags,
    "upstream-envoy-id": stringFlag(
      "Name of the upstream, if the proxy is registered with it. The environment variable is UPSTREAM_ENVOY_ID.",
    ),
    "upstream-ip": stringFlag(
      "Address of the upstream, with a transparent proxy. The environment variable is UPSTREAM_IP.",
    ),
  },
  flagErrorLine: (message) => `Failed to parse args: ${message}`,
  run: async ({ host, flags, out }) => {
    const isJson = isJsonWanted(flags);
    const name = flags["upstream-envoy-id"] || (host.env["UPSTREAM_ENVOY_ID"] ?? "");
    const address = flags["upstream-ip"] || (host.env["UPSTREAM_IP"] ?? "");
    if (name === "" && address === "") {
      throw new CommandFailure(`-upstream-envoy-id OR -upstream-ip is required.
\`${host.programName} troubleshoot upstreams\` lists the values of both.`);
    }

    const wanted: UpstreamSelector = name === "" ? { kind: "address", address } : { kind: "name", name };
    const findings = await examine(envoyAdmin(host, flags), wanted, host.clock.wallMs());

    if (isJson) {
      printJson(
        { out },
        findings.map(({ isGood, text, advice }) => ({ OK: isGood, Message: text, Advice: advice })),
      );
      return 0;
    }

    out("==> Validation");
    for (const { isGood, text, advice } of findings) {
      out(` ${isGood ? "✓" : "!"} ${text}`);
      for (const one of advice) out(`  -> ${one}`);
    }
    if (findings.every(({ isGood }) => isGood)) {
      out(`  Requests still fail?
  -> Check that intentions allow this service to reach the upstream: ${host.programName} intention check SOURCE UPSTREAM
  -> With a transparent proxy: check that your service dials the address that was tested here`);
    }
    return 0;
  },
});

async function examine(
  admin: EnvoyAdminClient,
  wanted: UpstreamSelector,
  nowMs: number,
): Promise<readonly Finding[]> {
  const dump = readDump(await admin("config_dump", "Envoy config dump"));
  const health = await admin("clusters?format=json", "Envoy clusters");
  const counters = (filter: string): Promise<unknown> =>
    admin(`stats?format=json&filter=${filter}&type=Counters`, "Envoy stats");
  return [
    ...checkCertificates(await admin("certs", "Envoy certificates"), nowMs),
    ...checkCounters(await counters("update_rejected"), await counters("upstream_cx_connect_fail")),
    ...checkUpstream(dump, health, wanted),
  ];
}
