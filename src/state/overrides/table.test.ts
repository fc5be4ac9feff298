import { expectTypeOf, test } from "bun:test";
import type { RegisterRequest } from "../../wire/structs/catalog.ts";
import type { TxnOp } from "../../wire/txn/structs.ts";
import type { ensureService } from "../catalog/services.ts";
import type { getService, ServiceRow } from "../catalog/tables.ts";
import type { registeredService } from "./table.ts";

type Read = NonNullable<ReturnType<typeof getService>>;
type Registered = NonNullable<ReturnType<typeof registeredService>>;
type Written = [
  Parameters<typeof ensureService>[3],
  NonNullable<RegisterRequest["Service"]>,
  NonNullable<TxnOp["Service"]>["Service"],
][number];

// `npm run check` judges these.
test("no write accepts a read's view of an instance, or its weights (OV4)", () => {
  expectTypeOf<Read>().not.toExtend<Written>();
  expectTypeOf<ServiceRow["row"]>().not.toExtend<Written>();
  expectTypeOf<NonNullable<Read["Weights"]>>().not.toExtend<Written["Weights"]>();
  expectTypeOf<Registered>().toExtend<Written>();
});

test("the catalog's table does not accept the owner's view (OV1)", () => {
  expectTypeOf<Registered>().not.toExtend<ServiceRow["row"]>();
});
