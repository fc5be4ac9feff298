import { expect, test } from "bun:test";
import { execSync } from "node:child_process";
import type { DetectedAddress } from "../../config/address/detected-address.ts";
import { noNetwork } from "../../config/testing/no-network.ts";
import { fileNames } from "../joining/machine.ts";
import { TestMachine } from "../joining/testing/machine.ts";
import { cloneRemedies } from "./remedies.ts";

test.each(["data-config", "data/my config", "data/etc/config"])(
  "the advised move leaves the user's files in %s",
  async (config) => {
    using machine = await TestMachine.create();
    const kept = [`${config}/own.hcl`, `${config}/tls/https.pem`];
    const all = [...kept, "data/node-id", ...Object.values(fileNames).map((name) => `${config}/${name}`)];
    for (const path of all) machine.write(path, "");
    const detected = {
      file: machine.path(`${config}/${fileNames.node}`),
      current: "127.0.0.2",
    } as DetectedAddress;
    const network = { ...noNetwork, interfaces: () => [] };
    const [, move = "false", ...rest] = await cloneRemedies({
      dataDir: machine.path("data"),
      detected,
      network,
      isServer: true,
    });
    expect(rest.join()).toMatch(/may lack acknowledged entries.*does not check/u);
    execSync(move);
    expect(all.filter((path) => machine.has(path))).toEqual(kept);
  },
);
