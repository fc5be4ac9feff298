import { expect, test } from "bun:test";
import type { Member } from "../ports/members.ts";
import { originHeader, originOf } from "./origins.ts";

const leader = { name: "id0", rpc: { host: "10.0.0.1", port: 8300 } };
const natHost = "192.0.2.1";

/** Returns the header that an agent sends to the leader, whose level comes first. */
function headerOf(nodeName: string, levels: readonly number[], address: string): string | undefined {
  const servers = levels.map((level, at): Partial<Member> => ({
    name: `s${at}`,
    status: "alive",
    tags: {
      role: "consul",
      id: `id${at}`,
      port: "8300",
      vsn: "2",
      build: "1.16.0",
      dc: "dc1",
      ft_proconsul: String(level),
    },
  }));
  const own = { datacenter: "dc1", nodeName, addresses: { serfLanAdvertise: { host: "10.0.0.7" } } };
  const header = originHeader({ members: () => servers as Member[] }, own);
  expect(header({ ...leader, datacenter: "dc2" }, address)).toBeUndefined();
  return header(leader, address);
}

test.each<[string, number[], number[], string]>([
  ["172.17.0.2", [14, 14], [14, 14], "172.17.0.2@web"],
  ["fd00::2", [14, 14], [14, 14], "fd00::2@web"],
  ["", [14, 14], [14, 14], "10.0.0.7@web"],
  ["shared", [14, 14], [14, 14], "10.0.0.7@web"],
  ["172.17.0.2", [14, 0], [14, 14], `${natHost}@`],
  ["172.17.0.2", [14, 14], [14, 14, 0], "172.17.0.2@web"],
])(
  "'%s' has one origin on both paths, if its agent sees %j and the follower %j",
  (...[address, atAgent, atFollower, origin]) => {
    expect(originOf(headerOf("web", atAgent, address) ?? "", natHost)).toBe(origin);
    expect(originOf(headerOf("s1", atFollower, origin) ?? "", "10.0.0.2")).toBe(origin);
  },
);

test.each(["172.17.0.2", "172.17.0.2@", "172.17.0.2@web"])(
  "a Consul leader gets no header for %s",
  (origin) => {
    expect(headerOf("s1", [0, 14], origin)).toBeUndefined();
  },
);

test.each(["n".repeat(257), "a\u001B[2J"])(
  "an unusable node name is neither sent nor accepted (%#)",
  (name) => {
    expect(headerOf(name, [14], "172.17.0.2")).toBe("172.17.0.2");
    expect(originOf(`172.17.0.2@${name}`, natHost)).toBe(`${natHost}@`);
  },
);
