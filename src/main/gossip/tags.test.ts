import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { buildInfo } from "../../runtime/build-info.ts";
import { syncDeniedTag, tokenUnknownTag, unsyncedTag } from "../../wire/gossip/agent-tags.ts";
import { lanTags } from "./tags.ts";

function tagsOf(flags: string): Readonly<Record<string, string>> {
  const { config } = testLoad(`-bind=127.0.0.1 ${flags}`);
  return lanTags({ config, nodeId: "4be56c77-8244-4c7d-b08c-667b8c71baed", version: "1.16.4" });
}

test.each(["", "-server"])("an agent with the flags %j advertises its release", (flags) => {
  expect(tagsOf(flags)).toMatchObject({ proconsul: buildInfo().version, build: "1.16.4:" });
});

test("a client's tags fit the size limit wherever its servers' tags do", () => {
  const sizeOf = (tags: object): number => Object.entries(tags).flat().join(" ").length;
  const marks = { [syncDeniedTag]: "1", [tokenUnknownTag]: "1", [unsyncedTag]: "1" };
  const client = { ...tagsOf('-hcl=advertise_reconnect_timeout="8760h"'), ...marks };

  expect(sizeOf(client)).toBeLessThan(sizeOf(tagsOf("-server")));
});
