/** Lists the upstreams of an Envoy on this machine. */
import { clientFlags, serverFlags } from "../../client-flags.ts";
import { defineCommand } from "../../command.ts";
import { adminFlags, envoyAdmin } from "../../envoy/admin.ts";
import { readDump } from "../../envoy/dump.ts";
import { listedUpstreams, upstreamAddresses } from "../../envoy/upstreams.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const troubleshootUpstreamsCommand = defineCommand({
  usage: "troubleshoot upstreams [options]",
  writes: "nothing",
  about: `Lists the upstreams of the local Envoy, for use with "{program} troubleshoot proxy".

    $ {program} troubleshoot upstreams`,
  flags: { ...clientFlags, ...serverFlags, ...adminFlags, format: formatFlag },
  flagErrorLine: (message) => `Failed to parse args: ${message}`,
  run: async ({ host, flags, out, inline, table }) => {
    const isJson = isJsonWanted(flags);
    const admin = envoyAdmin(host, flags);
    const dump = readDump(await admin("config_dump", "Envoy config dump"));
    const names = listedUpstreams(dump);
    const found = upstreamAddresses(dump);

    if (isJson) {
      const UpstreamIPs = found.map((one) => ({
        IPs: one.addresses,
        Virtual: one.isVirtual,
        Clusters: one.clusters,
      }));
      printJson({ out }, { Upstreams: names, UpstreamIPs });
      return 0;
    }

    out(`==> Upstreams (explicit upstreams only) (${names.length})\n`);
    for (const name of names) out(`  ${inline(name)}`);

    out(`==> Upstream IPs (transparent proxy only) (${found.length})`);
    const rows = found.map(({ addresses, isVirtual, clusters }) => [
      addresses.join(", "),
      String(isVirtual),
      clusters.join(", "),
    ]);
    table([["IPs", "Virtual", "Cluster Names"], ...rows]);

    out(`
  Is an upstream of a transparent proxy missing?
  -> A transparent proxy's upstreams are derived from intentions: check that one allows the connection
  -> Resolve the name that your service dials, such as "dig backend.virtual.consul": is the address in this list?`);
    return 0;
  },
});
