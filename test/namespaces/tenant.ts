/** A server with the namespace `team`, the node `n1`, and HTTP as the protocol of the mesh. */
import { World, type TestRequest } from "../wake-ups/world.ts";
import { quota } from "./costly-inputs.ts";
import type { Write } from "./writes.ts";

export function requestOf([line, body]: Write): TestRequest {
  const [method = "", path = ""] = line.split(" ");
  return { method, path: `/v1/${path}`, body: JSON.stringify(body) };
}

export class Tenant extends World {
  static async open(Quota: object = quota, time?: ConstructorParameters<typeof World>[0]): Promise<Tenant> {
    const world = new Tenant(time);
    await world.start();
    await world.apply(["PUT catalog/register", { Node: "n1", Address: "192.0.2.1" }]);
    await world.apply([
      "PUT config",
      { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } },
    ]);
    await world.apply(["PUT namespace", { Name: "team", Quota }]);
    world.sender = { ...world.sender, namespace: "team" };
    return world;
  }

  async apply(write: Write, sender = this.sender): Promise<string> {
    const { status, text } = await this.send({ ...requestOf(write), sender });
    if (status !== 200) throw new Error(`${write[0]}: ${status} ${text}`);
    return text;
  }

  async becomeAdministrator(): Promise<void> {
    const text = await this.apply(["PUT acl/token", { Policies: [{ Name: "namespace-management" }] }]);
    this.sender = { token: (JSON.parse(text) as { SecretID: string }).SecretID, namespace: "" };
  }
}
