/** Sample data: the services, keys and failures of a shop. */

interface ShopService {
  readonly name: string;
  readonly count: number;
  readonly port: number;
  readonly tags?: readonly string[];
  readonly version: string;
}

const services: readonly ShopService[] = [
  { name: "storefront", count: 6, port: 8080, tags: ["public", "web"], version: "4.18.0" },
  { name: "cart", count: 4, port: 7100, tags: ["grpc"], version: "2.7.3" },
  { name: "checkout", count: 4, port: 7200, tags: ["grpc"], version: "3.2.1" },
  { name: "payments", count: 3, port: 7300, tags: ["grpc", "audited"], version: "5.0.4" },
  { name: "catalogue", count: 5, port: 7400, tags: ["grpc"], version: "1.31.0" },
  { name: "search", count: 3, port: 9200, version: "8.15.2" },
  { name: "stock", count: 2, port: 7500, tags: ["grpc"], version: "1.4.9" },
  { name: "prices", count: 2, port: 7600, version: "2.0.0" },
  { name: "mail", count: 2, port: 2525, version: "1.1.6" },
  { name: "images", count: 3, port: 8090, tags: ["public", "cdn"], version: "1.9.2" },
  { name: "orders-db", count: 3, port: 5432, tags: ["postgres"], version: "16.4" },
  { name: "sessions-cache", count: 3, port: 6379, tags: ["redis"], version: "7.4.1" },
  { name: "invoices", count: 2, port: 7700, version: "1.2.0" },
  { name: "returns", count: 2, port: 7800, version: "1.0.8" },
];

/** Failing checks, keyed by service name and instance number. */
const faults: Readonly<Record<string, readonly [status: string, output: string]>> = {
  "payments 0": [
    "critical",
    "HTTP GET http://10.0.1.1:7300/health: 503 Service Unavailable Output: bank gateway timed out",
  ],
  "payments 2": [
    "critical",
    "HTTP GET http://10.0.3.1:7300/health: 503 Service Unavailable Output: bank gateway timed out",
  ],
  "mail 1": ["critical", "dial tcp 10.0.2.1:2525: connect: connection refused"],
  "search 0": ["warning", "Disk usage 86 % of 500 GB, warning at 85 %"],
};

/** Upstreams of each mesh service. */
const upstreams: Readonly<Record<string, readonly string[]>> = {
  storefront: ["checkout", "catalogue", "search", "images", "sessions-cache"],
  cart: ["checkout"],
  returns: ["checkout"],
  checkout: ["payments", "stock", "mail"],
  payments: ["orders-db"],
  stock: ["orders-db"],
  catalogue: ["prices", "stock"],
  ...Object.fromEntries(
    ["mail", "search", "images", "prices", "orders-db", "sessions-cache"].map((name) => [name, []]),
  ),
};

const intentions: readonly (readonly [names: string, action: string, why: string])[] = [
  ["source=*&destination=checkout", "deny", "Only those with an intention of their own"],
  ["source=storefront&destination=checkout", "allow", ""],
  ["source=cart&destination=checkout", "allow", ""],
];

const limits = {
  cartItemsMax: 200,
  payWithinMinutes: 15,
  retries: { payment: 3, mail: 10 },
  freeShippingFrom: 49,
};

/** Earlier versions of the limits, for the key's history. */
const earlierLimits = [{ cartItemsMax: 100, freeShippingFrom: 79 }, { freeShippingFrom: 79 }];

const toJson = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

const settings: Readonly<Record<string, string>> = {
  "shop/checkout/limits.json": toJson(limits),
  "shop/checkout/currency": "EUR",
  "shop/checkout/guest-orders": "allowed",
  "shop/checkout/payment-timeout": "30s",
  "shop/checkout/providers.yaml": "card: bank-gateway\ninvoice: off\n",
  "shop/checkout/support-mail": "help@shop.example",
  "shop/features/gift-cards": "on",
  "shop/features/new-search": "10%",
  "shop/storefront/banner": "Free shipping this week",
  "shop/storefront/theme": "winter",
  "jobs/nightly-export": "02:30",
  "jobs/stock-count": "Sunday",
};

async function put(url: string, body: string): Promise<void> {
  const reply = await fetch(url, { method: "PUT", body });
  if (!reply.ok) throw new Error(`${url} answered ${reply.status}: ${await reply.text()}`);
}

async function registerSidecar(agentUrl: string, name: string, called: readonly string[]): Promise<void> {
  const Upstreams = called.map((DestinationName, at) => ({ DestinationName, LocalBindPort: 9_100 + at }));
  const Proxy = { DestinationServiceName: name, Upstreams };
  const Service = { Service: `${name}-sidecar-proxy`, Kind: "connect-proxy", Port: 20_000, Proxy };
  const body = JSON.stringify({ Node: "rack-b1", Address: "10.0.1.1", Service });
  await put(`${agentUrl}/v1/catalog/register`, body);
}

export function registrationOf(
  name: string,
  at: number,
  changes: { readonly version?: string; readonly fault?: (typeof faults)[string] } = {},
): object {
  const { port = 0, tags = [], version } = { ...services.find((one) => one.name === name), ...changes };
  const rack = (at % 4) + 1;
  const [Status, Output] = changes.fault ?? faults[`${name} ${at}`] ?? ["passing", "HTTP GET: 200 OK"];
  const ID = `${name}-${at + 1}`;
  return {
    Node: `rack-b${rack}`,
    Address: `10.0.${rack}.1`,
    Service: { ID, Service: name, Port: port + Math.floor(at / 4), Tags: tags, Meta: { version } },
    Check: {
      CheckID: `${ID}-health`,
      Name: "health",
      ServiceID: ID,
      Status,
      Output,
      Type: "http",
      Interval: "10s",
    },
  };
}

/** Registers the sample data with the agent. */
export async function fillShop(agentUrl: string): Promise<void> {
  for (const { name, count } of services) {
    for (let at = 0; at < count; at += 1) {
      await put(`${agentUrl}/v1/catalog/register`, JSON.stringify(registrationOf(name, at)));
    }
  }
  for (const [name, called] of Object.entries(upstreams)) await registerSidecar(agentUrl, name, called);
  for (const [names, Action, Description] of intentions) {
    const body = JSON.stringify({ Action, Description });
    await put(`${agentUrl}/v1/connect/intentions/exact?${names}`, body);
  }
  // Removes the keys that `startTarget` wrote to measure startup.
  await fetch(`${agentUrl}/v1/kv/bench/?recurse`, { method: "DELETE" });
  await put(`${agentUrl}/v1/kv-history/rule`, JSON.stringify({ Prefix: "shop/" }));
  for (const earlier of earlierLimits) {
    await put(`${agentUrl}/v1/kv/shop/checkout/limits.json`, toJson({ ...limits, ...earlier }));
  }
  for (const [key, value] of Object.entries(settings)) await put(`${agentUrl}/v1/kv/${key}`, value);
}
