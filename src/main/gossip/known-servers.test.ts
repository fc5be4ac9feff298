import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { silentLog as log } from "../../lib/log.ts";
import type { Member } from "../../ports/members.ts";
import { trackKnownServers } from "./known-servers.ts";

const tags = { role: "consul", dc: "dc1", port: "8300", vsn: "2", build: "1.16.4" };
const server = (address: string, status: string) =>
  ({ name: address, address, port: 8301, status, tags }) as unknown as Member;

test("failed servers are remembered over restarts, until retry_join changes", async () => {
  let text: string | undefined;
  const file = { read: async () => text, write: async (next: string) => void (text = next) };
  const start = async (retryJoin: string, members: readonly Member[] = []) => {
    const { config } = testLoad(`-rejoin -retry-join=${retryJoin}`);
    const lan = { members: () => members, onMember: () => new DisposableStack() };
    return (await trackKnownServers({ config, lan, file, log })).addresses();
  };
  await start("10.0.0.1", [server("10.0.0.1", "left"), server("10.0.0.2", "failed")]);
  expect(await start("10.0.0.1")).toEqual(["10.0.0.2:8301"]);
  expect(text).not.toContain("10.0.0.1");
  text = '["10.0.0.1"]\n10.0.0.3:8301';
  expect(await start("10.0.0.1")).toEqual(["10.0.0.3:8301"]);
  await start("10.9.0.1", [server("10.0.0.2", "alive")]);
  expect(await start("10.9.0.1")).toEqual([]);
});
