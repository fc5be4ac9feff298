import { setDefaultTimeout, test } from "bun:test";
import { Consul } from "../../../src/sdk/client.ts";
import { expectChanges, openWorld, target } from "../rows.ts";
import { libraryRows } from "./table.ts";

setDefaultTimeout(120_000);

for (const [at, row] of libraryRows.entries()) {
  test(row.writer, async () => {
    const world = await openWorld(`library${100 + at}`);
    const agent = world.url("dc1");
    await using consul = new Consul({ address: agent, token: world.token, ...target });
    const given = {
      consul,
      agent,
      token: world.token,
      name: world.name,
      id: (await row.seed?.(world)) ?? "",
    };

    await expectChanges(world, row, "run" in row ? () => row.run(given) : await row.prepare(given));
  });
}
