/** RPCs of leases. Proconsul extensions. */
import { bool } from "../schema/scalars.ts";
import { Lease, LeaseList, LeaseListRequest, LeaseRegisterRequest, LeaseRequest } from "../structs/lease.ts";
import { idempotent, read, write } from "./method.ts";

export const leaseList = read("Lease.List", LeaseListRequest, LeaseList);
export const leaseRegister = write("Lease.Register", LeaseRegisterRequest, Lease);
export const leaseRenew = idempotent(write("Lease.Renew", LeaseRequest, Lease));
/** Returns false if the lease does not exist. */
export const leaseRevoke = write("Lease.Revoke", LeaseRequest, bool);

/** These begin the errors of the methods. */
export const invalidLeaseText = "Invalid lease";
export const leaseConflictText = "Lease conflict";
export const unknownLeaseText = "Unknown lease";
export const leaseLimitText = "Too many leases";
