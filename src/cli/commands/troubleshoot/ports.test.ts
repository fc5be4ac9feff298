import { describe, expect, test } from "bun:test";
import { runFake } from "../../testing/fake-host.ts";

describe("troubleshoot ports", () => {
  test("reports which ports are open", async () => {
    const { exit, stdout } = await runFake(["troubleshoot", "ports", "-host=h", "-ports=8500,1,x"], {
      openPorts: [8500],
    });
    expect({ exit, stdout }).toEqual({
      exit: 0,
      stdout: `TCP: Port 8500 on h is open.
TCP: Port 1 on h is closed, unreachable, or the connection timed out.
TCP: Port x on h is closed, unreachable, or the connection timed out.
`,
    });
  });

  test.each(["10.0.0.1", "http://10.0.0.1:8500/x", "10.0.0.1:8500"])(
    "takes the host from CONSUL_HTTP_ADDR=%s",
    async (address) => {
      const world = { env: { CONSUL_HTTP_ADDR: address }, openPorts: [8300] };
      const lines = (await runFake(["troubleshoot", "ports"], world)).stdout.trim().split("\n");
      expect(lines.length).toBe(8);
      expect(lines.at(-1)).toBe("TCP: Port 8300 on 10.0.0.1 is open.");
    },
  );

  test("an IPv6 address keeps its colons", async () => {
    const { stdout } = await runFake(["troubleshoot", "ports", "-host=[::1]:8500", "-ports=1"], {});
    expect(stdout).toContain(" on ::1 is closed");
  });

  test("an unknown flag is reported twice, as in Consul", async () => {
    const { exit, stderr } = await runFake(["troubleshoot", "ports", "-x"]);
    expect(exit).toBe(1);
    expect(stderr).toStartWith("flag provided but not defined: -x\n-help lists the flags.\n");
    expect(stderr).toEndWith("Failed to parse args: flag provided but not defined: -x\n");
  });

  test("a host is needed", async () => {
    expect(await runFake(["troubleshoot", "ports"])).toMatchObject({
      exit: 1,
      stderr: "-host is required. or set environment variable CONSUL_HTTP_ADDR\n",
    });
  });
});
