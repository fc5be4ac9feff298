import { expect } from "bun:test";
import { button, whenChanged, whenGone, type Changes, type RowContext, type UiRow } from "../../row.ts";

async function register({ name, callEverywhere }: RowContext): Promise<void> {
  for (const ID of ["a", "b"]) {
    await callEverywhere("PUT /v1/catalog/register", {
      Node: name,
      Address: "127.0.0.9",
      Service: { ID, Service: name },
    });
  }
}

const selector = (name: string) => `node=${name}&service-id=a`;
const undrained = (name: string, id: string) => ({
  [`dc2 override team/${name}/${id}/${name}`]: "deleted",
  [`dc2 check team/${name}/_service_maintenance:${id}:drain`]: "deleted",
});

function nodeDrain({ name }: RowContext): Changes {
  const changes: Changes = {
    [`dc2 override default/${name}`]: {
      created: {
        Node: name,
        "Drain.AccessorID": expect.any(String),
        "Drain.Reason": "new disks",
        "Drain.Time": expect.any(String),
      },
    },
  };

  const check = {
    Name: "Service Drain",
    Node: name,
    Notes: "new disks",
    ServiceName: name,
    Status: "critical",
    Type: "drain",
  };
  for (const namespace of ["default", "team"]) {
    for (const ServiceID of ["a", "b"]) {
      const CheckID = `_service_maintenance:${ServiceID}:drain`;
      changes[`dc2 check ${namespace}/${name}/${CheckID}`] = { created: { ...check, CheckID, ServiceID } };
    }
  }
  return changes;
}

export const rows: readonly UiRow[] = [
  {
    writer: "overrideStart",
    title: "replaces the weight of an instance",
    seed: async (context) => {
      await register(context);
      await context.callEverywhere(
        `PUT /v1/override/weight?${selector(context.name)}&weight=5&reason=canary`,
      );
    },
    path: ({ name }) => `services/${name}/instances/${name}/a`,
    prepare: async (page) => {
      await button(page, "Set weight…").click();
      await page.getByLabel("Weight", { exact: true }).fill("7");
    },
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({
      [`dc2 override team/${name}/a/${name}`]: { "Weight.Value": 7, "Weight.Time": expect.anything() },
      [`dc2 service team/${name}/a`]: { "Weights.Passing": 7 },
    }),
    races: [
      whenChanged(({ name, call }) => call(`PUT /v1/override/weight?${selector(name)}&weight=9`)),
      whenGone(({ name, call }) => call("PUT /v1/catalog/deregister", { Node: name, ServiceID: "a" })),
    ],
  },
  {
    writer: "overrideStart",
    title: "forces the drain of a node",
    seed: register,
    path: ({ name }) => `nodes/${name}`,
    prepare: async (page) => {
      await button(page, "Drain…").click();
      await page.getByLabel("Reason").fill("new disks");
      await button(page, "Drain").click();
    },
    button: "Drain anyway",
    scopeLabel: "dc2",
    changes: nodeDrain,
    races: [],
  },
  {
    writer: "overrideEnd",
    title: "undrains a selection",
    seed: async (context) => {
      await register(context);
      await context.callEverywhere(`PUT /v1/override/drain?service=${context.name}&force`);
    },
    path: ({ name }) => `services/${name}`,
    prepare: async (page) => {
      await button(page, "Select all 2").click();
      await button(page, "Undrain 2 selected instances").click();
    },
    scopeLabel: "dc2 / team",
    changes: ({ name }) => ({ ...undrained(name, "a"), ...undrained(name, "b") }),
    races: [
      whenChanged(({ name, call }) => call(`PUT /v1/override/drain?${selector(name)}&force&reason=incident`)),
      whenGone(({ name, call }) => call(`DELETE /v1/override/drain?service=${name}`)),
      {
        title: "continues after a drain that is gone",
        act: ({ name, call }) => call(`DELETE /v1/override/drain?${selector(name)}`),
        message: "Ended the drain of 1 selected instance. Already gone: a on",
        changes: ({ name }) => undrained(name, "b"),
      },
    ],
  },
];
