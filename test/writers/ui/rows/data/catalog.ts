import type { Page } from "playwright-core";
import {
  button,
  dialog,
  whenChanged,
  whenGone,
  type Changes,
  type RowContext,
  type UiRow,
} from "../../row.ts";

const ownScope = { datacenter: "dc1", namespace: "team" } as const;
const Address = "127.0.0.9";
const Meta = { "external-source": "kubernetes" };

const deleted = (...labels: string[]): Changes =>
  Object.fromEntries(labels.map((label) => [label, "deleted"]));
const instancePath = ({ name }: RowContext) => `services/${name}/instances/host-1/${name}`;
const registerAtAgents = ({ name, callEverywhere }: RowContext) =>
  callEverywhere("PUT /v1/agent/service/register", { Name: name, Port: 80, Meta });
const deregisterAtAgent = ({ name, call }: RowContext) => call(`PUT /v1/agent/service/deregister/${name}`);
const deregisterNode = ({ name, call }: RowContext) => call("PUT /v1/catalog/deregister", { Node: name });
const failedMember = (Node: string) => ({
  Node,
  Address,
  Check: { CheckID: "serfHealth", Name: "Serf Health Status", Status: "critical" },
});

async function openManaged(page: Page, label: string): Promise<void> {
  await button(page, label).click();
  await dialog(page).locator(".scope").waitFor();
  await dialog(page).getByText("Kubernetes manages this").waitFor();
}

function maintenanceChecks(name: string, change: unknown): Changes {
  return {
    [`dc1 agent-check team/_service_maintenance:${name}`]: change,
    [`dc1 check team/host-1/_service_maintenance:${name}`]: change,
  };
}

export const rows: readonly UiRow[] = [
  {
    writer: "instanceRemoval",
    title: "at the serving agent",
    scope: ownScope,
    seed: registerAtAgents,
    path: instancePath,
    prepare: (page) => openManaged(page, "Deregister…"),
    scopeLabel: "dc1 / team",
    changes: ({ name }) => deleted(`dc1 agent-service team/${name}`, `dc1 service team/host-1/${name}`),
    races: [
      whenChanged(async (context) => {
        await deregisterAtAgent(context);
        await registerAtAgents(context);
      }),
    ],
  },
  {
    writer: "instanceRemoval",
    title: "at a namesake of the serving agent",
    seed: async ({ name, call, federation }) => {
      // The serving agent lacks it in `team`, so its explanation says that no agent has it.
      await federation.call({ datacenter: "dc2", namespace: "default" }, "PUT /v1/agent/service/register", {
        Name: name,
      });
      await call("PUT /v1/agent/service/register", { Name: name, Meta });
    },
    path: instancePath,
    prepare: (page) => openManaged(page, "Deregister…"),
    scopeLabel: "dc2 / team",
    changes: ({ name }) => deleted(`dc2 agent-service team/${name}`, `dc2 service team/host-1/${name}`),
    races: [],
  },
  {
    writer: "instanceRemoval",
    title: "a selection with a sidecar",
    seed: async ({ name, callEverywhere }) => {
      const Proxy = { DestinationServiceName: name, DestinationServiceID: "b" };
      const sidecar = { ID: "b-proxy", Service: `${name}-proxy`, Kind: "connect-proxy", Port: 81, Proxy };
      for (const Service of [...["a", "b", "c"].map((ID) => ({ ID, Service: name, Meta })), sidecar]) {
        await callEverywhere("PUT /v1/catalog/register", { Node: name, Address, Service });
      }
    },
    path: ({ name }) => `services/${name}`,
    prepare: async (page) => {
      for (const id of ["a", "b"]) await page.getByLabel(`Select ${id}`).check();
      await openManaged(page, "Deregister 2 selected…");
    },
    scopeLabel: "dc2 / team",
    changes: ({ name }) => deleted(...["a", "b", "b-proxy"].map((id) => `dc2 service team/${name}/${id}`)),
    races: [
      {
        title: "continues after an instance that is gone",
        act: ({ name, call }) => call("PUT /v1/catalog/deregister", { Node: name, ServiceID: "a" }),
        message: "Already gone: a.",
        changes: ({ name }) => deleted(`dc2 service team/${name}/b`, `dc2 service team/${name}/b-proxy`),
      },
    ],
  },
  {
    writer: "instanceMaintenance",
    title: "starts",
    scope: ownScope,
    seed: registerAtAgents,
    path: instancePath,
    prepare: async (page) => {
      await openManaged(page, "Maintenance…");
      await page.getByLabel("Reason").fill("new disks");
    },
    scopeLabel: "dc1 / team",
    changes: ({ name }) =>
      maintenanceChecks(name, {
        created: {
          Node: "host-1",
          CheckID: `_service_maintenance:${name}`,
          Name: "Service Maintenance Mode",
          Status: "critical",
          Notes: "new disks",
          ServiceID: name,
          ServiceName: name,
          Type: "maintenance",
        },
      }),
    races: [whenGone(deregisterAtAgent)],
  },
  {
    writer: "instanceMaintenance",
    title: "ends",
    scope: ownScope,
    seed: async (context) => {
      await registerAtAgents(context);
      await context.callEverywhere(`PUT /v1/agent/service/maintenance/${context.name}?enable=true`);
    },
    path: instancePath,
    prepare: (page) => button(page, "End maintenance").waitFor(),
    button: "End maintenance",
    changes: ({ name }) => maintenanceChecks(name, "deleted"),
    races: [],
    notOfferedElsewhere: { button: "End maintenance", loaded: "End maintenance" },
  },
  {
    writer: "nodeRemoval",
    title: "an external node",
    seed: ({ name, callEverywhere }) =>
      callEverywhere("PUT /v1/catalog/register", { Node: name, Address, Service: { Service: name, Meta } }),
    path: ({ name }) => `nodes/${name}`,
    prepare: (page) => openManaged(page, "Deregister…"),
    scopeLabel: "dc2",
    changes: ({ name }) =>
      deleted(
        `dc2 node default/${name}`,
        `dc2 service default/${name}/${name}`,
        `dc2 service team/${name}/${name}`,
      ),
    races: [
      whenGone(deregisterNode),
      whenChanged(({ name, call }) =>
        call("PUT /v1/catalog/register", { Node: name, Address: "127.0.0.10" }),
      ),
    ],
  },
  {
    writer: "forceLeave",
    title: "a failed member",
    scope: { datacenter: "dc1", namespace: "default" },
    seed: async ({ name, call }) => {
      for (const Datacenter of ["dc1", "dc2"]) {
        await call("PUT /v1/catalog/register", { Datacenter, ...failedMember(name) });
      }
    },
    path: ({ name }) => `nodes/${name}`,
    prepare: (page) => button(page, "Force leave…").click(),
    scopeLabel: "dc1",
    changes: ({ name }) => deleted(`dc1 node default/${name}`, `dc1 check default/${name}/serfHealth`),
    races: [
      whenChanged(({ name, call }) =>
        call("PUT /v1/catalog/deregister", { Node: name, CheckID: "serfHealth" }),
      ),
    ],
    notOfferedElsewhere: { button: "Force leave…", loaded: "open the UI of an agent in its datacenter" },
  },
];
