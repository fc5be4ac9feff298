/** Finds running Amazon ECS tasks with a tag. Source: the Amazon ECS API reference. */
import { listAt, textAt } from "../../lib/text/json-path.ts";
import { signedCall, type AwsAccess } from "./aws-call.ts";
import { allPages, requestJson } from "./host.ts";

/** "" matches any. */
export interface TaskScope {
  /** Name or ARN. */
  readonly cluster: string;
  readonly family: string;
}

/** Batch limit of DescribeTasks. */
const tasksAtOnceMax = 100;

/** Returns the tasks' private addresses. */
export async function findTasks(
  access: AwsAccess,
  tag: { readonly key: string; readonly value: string },
  { cluster: wanted, family }: TaskScope,
): Promise<readonly string[]> {
  const call = async (action: string, body: object): Promise<unknown> => {
    const headers = {
      "Content-Type": "application/x-amz-json-1.1",
      "X-Amz-Target": `AmazonEC2ContainerServiceV20141113.${action}`,
    };
    return requestJson(access.host, await signedCall(access, "ecs", { headers, body: JSON.stringify(body) }));
  };

  const list = (action: string, member: string, body: object): Promise<readonly string[]> =>
    allPages(async (page) => {
      const response = await call(action, { ...body, ...(page === "" ? {} : { nextToken: page }) });
      return { found: listAt(response, member).map(String), next: textAt(response, "nextToken") };
    });

  const addresses: string[] = [];
  for (const cluster of wanted === "" ? await list("ListClusters", "clusterArns", {}) : [wanted]) {
    const scope = { cluster, desiredStatus: "RUNNING", ...(family === "" ? {} : { family }) };
    const tasks = await list("ListTasks", "taskArns", scope);
    for (let first = 0; first < tasks.length; first += tasksAtOnceMax) {
      const some = tasks.slice(first, first + tasksAtOnceMax);
      const response = await call("DescribeTasks", { cluster, tasks: some, include: ["TAGS"] });
      const found = listAt(response, "tasks").filter(
        (task) =>
          textAt(task, "desiredStatus") === "RUNNING" &&
          listAt(task, "tags").some(
            (one) => textAt(one, "key") === tag.key && textAt(one, "value") === tag.value,
          ),
      );
      addresses.push(...found.flatMap(addressOf));
    }
  }

  return addresses;
}

function addressOf(task: unknown): readonly string[] {
  return listAt(task, "attachments")
    .flatMap((attachment) => listAt(attachment, "details"))
    .filter((detail) => textAt(detail, "name") === "privateIPv4Address")
    .map((detail) => textAt(detail, "value"))
    .slice(0, 1);
}
