/** Keeps the sweep meaningful between releases: an invalid sample would be refused at every size, and so pass. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { haveLinux } from "../../tools/harness/host-needs.ts";
import { program } from "../../tools/harness/program.ts";
import { monitor } from "./monitor.ts";
import { samples, stepOf, titleOf } from "./rows.ts";
import type { Step } from "./sample.ts";
import { isAccepted, Site } from "./site.ts";

describe.if(haveLinux())("the sweep's site", () => {
  let site: Site;
  beforeAll(async () => void (site = await Site.open(program)), 120_000);
  afterAll(() => site[Symbol.asyncDispose]());

  test.each(samples.map((sample) => [titleOf(sample), sample] as const))(
    "accepts %s",
    async (_, sample) => {
      const { before = [], reads = [], removal } = sample;
      const steps = [...before, stepOf(sample), ...reads.map((target): Step => [`GET ${target}`])];
      const refusals: string[] = [];
      for (const step of removal === undefined ? steps : [...steps, removal]) {
        const reply = await site.send(step);
        if (!isAccepted(reply)) refusals.push(`${step[0]}: ${reply.status} ${reply.text}`);
      }

      await site.reset();
      expect(refusals).toEqual([]);
    },
    120_000,
  );

  test("is monitored for an exit", async () => {
    const { failure } = await monitor(site, async () => void (await site.server.end("SIGKILL")));
    expect(failure).toStartWith("the server exited");
  });
});
