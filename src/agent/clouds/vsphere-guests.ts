/**
 * Reads guest IP addresses as reported by VMware Tools.
 *
 * Source: the vSphere Web Services API reference (SessionManager.Login, PropertyCollector.RetrieveProperties,
 * GuestNicInfo).
 */
import type { Element } from "@xmldom/xmldom";
import { DiscoveryError, bestEffort, responseError, type CloudHost } from "./host.ts";
import { below, escapeXml, parseXml, textBelow } from "./xml.ts";

export interface VsphereUser {
  readonly name: string;
  readonly password: string;
}

export interface GuestAccess {
  readonly host: CloudHost;
  readonly url: string;
  readonly user: VsphereUser;
}

/** Returns all addresses of the VMs with these IDs. */
export async function guestAddresses(
  { host, url, user }: GuestAccess,
  machines: readonly string[],
): Promise<readonly string[]> {
  let cookie = "";
  const send = async (action: string, on: string, rest = ""): Promise<Element> => {
    const call = {
      method: "POST",
      url,
      headers: {
        "Content-Type": "text/xml; charset=utf-8",
        SOAPAction: "urn:vim25/6.0",
        ...(cookie === "" ? {} : { Cookie: cookie }),
      },
      body: envelope(`<${action} xmlns="urn:vim25">${on}${rest}</${action}>`),
      secrets: [user.password],
    };

    const reply = await host.call(call);
    const body = below(parseXml(reply.body) ?? nothing(url), "Body")[0] ?? nothing(url);
    if (reply.status !== 200) throw responseError(call, reply, textBelow(body, "Fault", "faultstring"));
    cookie = /vmware_soap_session=[^;,]+/u.exec(reply.headers["set-cookie"] ?? "")?.[0] ?? cookie;
    return below(body, `${action}Response`)[0] ?? nothing(url);
  };

  const content = await send("RetrieveServiceContent", self("ServiceInstance", "ServiceInstance"));
  const sessions = self("SessionManager", textBelow(content, "returnval", "sessionManager"));
  const collector = self("PropertyCollector", textBelow(content, "returnval", "propertyCollector"));
  const login = `<userName>${escapeXml(user.name)}</userName><password>${escapeXml(user.password)}</password>`;
  await send("Login", sessions, login);

  try {
    const wanted = "<propSet><type>VirtualMachine</type><pathSet>guest.net</pathSet></propSet>";
    const objects = machines.map(
      (id) => `<objectSet><obj type="VirtualMachine">${escapeXml(id)}</obj></objectSet>`,
    );
    const set = `<specSet>${wanted}${objects.join("")}</specSet>`;
    const found = await send("RetrieveProperties", collector, set);

    const cards = below(found, "returnval", "propSet", "val", "GuestNicInfo");
    return cards
      .flatMap((card) => below(card, "ipConfig", "ipAddress"))
      .map((address) => textBelow(address, "ipAddress"));
  } finally {
    await bestEffort(send("Logout", sessions));
  }
}

function self(type: string, id: string): string {
  return `<_this type="${type}">${escapeXml(id)}</_this>`;
}

function envelope(body: string): string {
  const schema = "http://schemas.xmlsoap.org/soap/envelope/";
  return `<?xml version="1.0" encoding="UTF-8"?><Envelope xmlns="${schema}"><Body>${body}</Body></Envelope>`;
}

function nothing(url: string): never {
  throw new DiscoveryError(`${new URL(url).host} did not return a vCenter response`);
}
