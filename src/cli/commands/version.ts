/**
 * Prints the version. The first line is the one that Consul's launchers parse; Proconsul's own version follows. The
 * protocol numbers are the supported agent RPC versions.
 */
import { defineCommand } from "../command.ts";
import type { CliBuild } from "../host.ts";
import { formatFlag, isJsonWanted } from "../output/format.ts";

const protocol = { Default: 2, Min: 2, Max: 3 } as const;

/** Go's zero time, which Consul prints for an unknown date. */
const goZeroTime = "0001-01-01T00:00:00Z";

function renderPretty(build: CliBuild): string {
  const lines = [
    `Consul v${build.compatibleVersion}`,
    `Proconsul v${build.version}, compatible with Consul ${build.compatibleVersion.replace(/\.\d+$/u, "")}`,
    ...(build.isNative === true ? ["Native build"] : []),
    ...(build.revision === "" ? [] : [`Revision ${build.revision}`]),
    ...(build.buildDate === "" ? [] : [`Build Date ${build.buildDate}`]),
    `Protocol ${protocol.Default} spoken by default, understands ${protocol.Min} to ${protocol.Max} ` +
      `(agent will automatically use protocol >${protocol.Default} when speaking to compatible agents)`,
    "",
  ];
  return lines.join("\n");
}

function renderJson(build: CliBuild): string {
  return JSON.stringify(
    {
      Version: build.compatibleVersion,
      Revision: build.revision,
      Prerelease: "",
      BuildDate: build.buildDate === "" ? goZeroTime : build.buildDate,
      RPC: protocol,
      Product: {
        Name: "Proconsul",
        Version: build.version,
        ...(build.isNative === true && { Build: "native" }),
      },
    },
    null,
    3,
  );
}

export const versionCommand = defineCommand({
  usage: "version [options]",
  writes: "nothing",
  about: `Prints the version of this program and the Consul version that it is compatible with.

    $ {program} version
    $ {program} version -format=json`,
  flags: { format: formatFlag },
  run: async ({ host, flags, out }) => {
    const isJson = isJsonWanted(flags, `Unknown format: ${flags.format}`);
    out(isJson ? renderJson(host.build) : renderPretty(host.build));
    return 0;
  },
});
