import { expect, test } from "bun:test";
import { chooseNodeAddress } from "./addresses.ts";

const [lan, v4, v6] = ["10.0.0.1", "192.0.2.1", "2001:db8::1"];

test.each<[Record<string, string>, string[]]>([
  [{}, [lan, lan, lan]],
  [{ wan: v4 }, [v4, v4, v4]],
  [{ wan: v6 }, [lan, v6, v6]],
  [{ wan: "a.test" }, ["a.test", "a.test", "a.test"]],
  [{ wan: "a.test", wan_ipv4: v4, wan_ipv6: v6 }, [v4, v6, v6]],
  [{ wan: v4, lan_ipv6: v6 }, [v4, v6, v4]],
])("the WAN addresses with %j are %j for IPv4, IPv6 and either", (tags, expected) => {
  const node = { Address: lan, TaggedAddresses: { lan_ipv4: lan, wan_ipv4: lan, ...tags } };
  const families = ["ipv4", "ipv6", "any"] as const;
  expect(families.map((family) => chooseNodeAddress(node, { wan: true, family }))).toEqual(expected);
});
