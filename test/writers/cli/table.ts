import type { CommandRow } from "./command.ts";
import { aclRows } from "./acl.ts";
import { clusterRows } from "./cluster.ts";
import { keyRows } from "./keys.ts";
import { loginRows } from "./logins.ts";
import { meshRows } from "./mesh.ts";
import { serviceRows } from "./services.ts";

export const commandRows: readonly CommandRow[] = [
  ...aclRows,
  ...clusterRows,
  ...keyRows,
  ...loginRows,
  ...meshRows,
  ...serviceRows,
];
