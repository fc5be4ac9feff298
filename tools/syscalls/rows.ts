/** The system calls that the sweep fails, and the failures of an agent that are known. */

/** One error of calls that do the same job. */
export interface Row {
  /** For example `accept4,accept:EMFILE`. */
  readonly name: string;
  readonly calls: readonly string[];
  readonly error: string;
}

const errorsByCalls: Readonly<Record<string, readonly string[]>> = {
  socket: ["EMFILE", "ENFILE", "ENOBUFS", "EAFNOSUPPORT"],
  connect: ["ENETUNREACH", "EADDRNOTAVAIL", "EPERM", "EACCES"],
  bind: ["EADDRINUSE"],
  "accept4,accept": ["EMFILE", "ECONNABORTED", "ENOBUFS"],
  "sendto,sendmsg,sendmmsg": ["EPERM", "ENOBUFS", "ENETUNREACH", "EMSGSIZE", "EPIPE"],
  "recvfrom,recvmsg,recvmmsg": ["ECONNRESET", "ETIMEDOUT", "EHOSTUNREACH", "ENOMEM"],
  // `recvmsg` reads the list of interfaces from netlink, which never refuses.
  "recvfrom,recvmmsg": ["ECONNREFUSED"],
  getpeername: ["ENOTCONN"],
  getsockname: ["ENOTCONN"],
  setsockopt: ["EINVAL", "ECONNRESET"],
  shutdown: ["ENOTCONN"],
  epoll_ctl: ["ENOSPC", "ENOMEM"],
  "vfork,clone,clone3": ["EAGAIN", "ENOMEM"],
  "pipe,pipe2,socketpair": ["EMFILE"],
  pidfd_open: ["EMFILE", "ENOSYS"],
  "memfd_create,eventfd2,timerfd_create": ["EMFILE"],
  "dup,fcntl": ["EMFILE"],
  "open,openat": ["EMFILE"],
  kill: ["EPERM"],
  wait4: ["ECHILD"],
};

export const rows: readonly Row[] = Object.entries(errorsByCalls).flatMap(([calls, errors]) =>
  errors.map((error) => ({ name: `${calls}:${error}`, calls: calls.split(","), error })),
);

export interface Explanation {
  /** A `limit` is stated in the manual. No real condition is known to cause an `unconfirmed` failure. */
  readonly kind: "limit" | "unconfirmed";
  readonly rows: readonly string[];
  /** Every problem of the row must match, so that a new kind of failure still counts. */
  readonly problem: RegExp;
  readonly isJitOnly?: boolean;
  readonly reason: string;
}

export const explanations: readonly Explanation[] = [
  {
    kind: "limit",
    rows: ["vfork,clone,clone3:EAGAIN", "vfork,clone,clone3:ENOMEM"],
    problem: /exited with SIGABRT \(panic.*abort\(\) called/u,
    isJitOnly: true,
    reason: "The runtime aborts if it cannot start a helper thread again. See docs/operate/agent.md.",
  },
];

/** Returns the known cause of all of a row's problems, if there is one. */
export function explanationOf(
  row: Row,
  problems: readonly string[],
  isNative: boolean,
): Explanation | undefined {
  if (problems.length === 0) return undefined;
  return explanations.find(
    (one) =>
      one.rows.includes(row.name) &&
      !(isNative && one.isJitOnly === true) &&
      problems.every((problem) => one.problem.test(problem)),
  );
}
