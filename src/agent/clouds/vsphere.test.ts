import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { discoverAddresses } from "./clouds.ts";
import { DiscoveryError, type CloudCall } from "./host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "./testing/kit.ts";

const server = "https://127.0.0.1:1";
const cis = `${server}/rest/com/vmware/cis`;
const tagging = `${cis}/tagging`;
const query =
  'provider=vsphere host=127.0.0.1:1 user=me password="a&b" category_name="consul role" tag_name=server';

// The responses follow those of vcsim, the vCenter simulator.
const soap = (body: string): string =>
  `<?xml version="1.0" encoding="UTF-8"?>
   <soapenv:Envelope xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/"><soapenv:Body>${body}</soapenv:Body>
   </soapenv:Envelope>`;
const card = (...addresses: readonly string[]): string =>
  `<GuestNicInfo><ipAddress>x</ipAddress><ipConfig>${addresses
    .map((one) => `<ipAddress><ipAddress>${one}</ipAddress><prefixLength>24</prefixLength></ipAddress>`)
    .join("")}</ipConfig></GuestNicInfo>`;
const output: Readonly<Record<string, string>> = {
  RetrieveServiceContent:
    "<returnval><sessionManager>sessions</sessionManager><propertyCollector>pc</propertyCollector></returnval>",
  RetrieveProperties: `<returnval><obj type="VirtualMachine">vm-1</obj><propSet><name>guest.net</name>
    <val>${card("10.0.0.1", "fe80::1")}${card("169.254.1.1", "2001:db8::1")}</val></propSet></returnval>
    <returnval><obj type="VirtualMachine">vm-2</obj></returnval>`,
};
const actionOf = ({ body }: CloudCall): string => /<Body><(\w+)/u.exec(body)?.[1] ?? "";
const responses = {
  [`POST ${cis}/session`]: { value: "session" },
  [`DELETE ${cis}/session`]: {},
  [`GET ${tagging}/category`]: { value: ["urn:1", "urn:2"] },
  [`GET ${tagging}/category/id:urn%3A1`]: { value: { name: "other" } },
  [`GET ${tagging}/category/id:urn%3A2`]: { value: { name: "consul role" } },
  [`POST ${tagging}/tag/id:urn%3A2?~action=list-tags-for-category`]: { value: ["urn:3"] },
  [`GET ${tagging}/tag/id:urn%3A3`]: { value: { name: "server" } },
  [`POST ${tagging}/tag-association/id:urn%3A3?~action=list-attached-objects`]: {
    value: [
      { type: "VirtualMachine", id: "vm-1" },
      { type: "HostSystem", id: "host-1" },
      { type: "VirtualMachine", id: "vm-2" },
    ],
  },
  [`POST ${server}/sdk`]: (call: CloudCall): string => {
    const action = actionOf(call);
    return soap(`<${action}Response xmlns="urn:vim25">${output[action] ?? ""}</${action}Response>`);
  },
};
const headers = { "set-cookie": 'vmware_soap_session="s1"; Path=/; HttpOnly' };

test("finds VMs by tag", async () => {
  const host = fakeCloudHost({ answers: responses, headers });
  expect(await discoverAddresses(`${query} insecure_ssl=true`, host)).toEqual(["10.0.0.1", "2001:db8::1"]);
  const calls = host.calls.filter(({ url }) => url.endsWith("/sdk"));
  expect(calls.map(actionOf)).toEqual(["RetrieveServiceContent", "Login", "RetrieveProperties", "Logout"]);
  expect(calls[1]?.body).toContain("<userName>me</userName><password>a&amp;b</password>");
  expect(calls[2]?.headers).toMatchObject({ Cookie: 'vmware_soap_session="s1"' });
  expect(calls[2]?.body).not.toContain("host-1");
  expect(host.calls.at(-1)?.method).toBe("DELETE");
  expect(host.calls.every(({ tls }) => tls?.skipsVerify === true)).toBe(true);
});

test.each<{ readonly query?: string; readonly world: CloudWorld; readonly problem: string }>([
  { query: "provider=vsphere tag_name=a", world: {}, problem: "category_name is missing" },
  {
    query: query.replace("consul role", "none"),
    world: { answers: responses },
    problem: 'category name "none" not found',
  },
  {
    world: {
      answers: {
        ...responses,
        [`POST ${server}/sdk`]: new Refused(
          500,
          soap("<soapenv:Fault><faultstring>a&amp;b is no password</faultstring></soapenv:Fault>"),
        ),
      },
    },
    problem: "127.0.0.1:1 returned status 500: hidden is no password",
  },
  {
    world: { answers: { ...responses, [`POST ${server}/sdk`]: "<html/>" } },
    problem: "127.0.0.1:1 did not return a vCenter response",
  },
])("$problem", async ({ query: request = query, world, problem }) => {
  const host = fakeCloudHost(world);
  const failure = await rejection(discoverAddresses(request, host));
  expect(failure).toThrow(new DiscoveryError(`discover-vsphere: ${problem}`));
  // Every session is logged out.
  const count = (method: string): number =>
    host.calls.filter((call) => call.method === method && call.url === `${cis}/session`).length;
  expect(count("DELETE")).toBe(count("POST"));
});
