/** Rows on log files and syslog. */
import { mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { happens, type Row } from "./scene.ts";

const rotated = ["1", "2", "3"].map((digit) => `consul-1${digit.repeat(18)}.log`);
const foreign = ["consul-1.log", "consul-error.log", "consul-template.log"];

export const logRows: readonly Row[] = [
  {
    name: "old log files are pruned at the start, and a log file needs no extension",
    observe: async (scene) => {
      for (const name of rotated) scene.write(name, "old\n");
      await scene.agent({ log_file: "./consul", log_rotate_max_files: 1 });
      await happens(() => scene.read("consul") !== "");
      return readdirSync(scene.folder)
        .filter((name) => name.startsWith("consul"))
        .sort();
    },
    want: ["consul", rotated[2]],
  },
  {
    name: "rotation counts and removes only its own files",
    observe: async (scene) => {
      for (const name of foreign) scene.write(name, "of another program\n");
      const agent = await scene.agent({ log_file: "./", log_rotate_bytes: 500, log_rotate_max_files: 2 });
      for (let count = 0; count < 5; count += 1) await agent.log("k".repeat(500));
      await agent.end("SIGTERM");
      const names = readdirSync(scene.folder);
      return {
        own: names.filter((name) => /\d{19}/u.test(name)).length,
        foreign: foreign.filter((name) => names.includes(name)).length,
      };
    },
    want: { own: 2, foreign: 3 },
    consul: { own: 0, foreign: 2 },
  },
  {
    name: "a log file that is full at the start is rotated",
    observe: async (scene) => {
      scene.write("consul.log", "old\n".repeat(50_000));
      await (await scene.agent({ log_file: "./", log_rotate_bytes: 100_000 })).end("SIGTERM");
      return !scene.read("consul.log").startsWith("old");
    },
    want: true,
    consul: false,
  },
  {
    name: "the log file returns after it is moved, and after its directory is removed",
    observe: async (scene) => {
      mkdirSync(scene.path("logs"));
      const agent = await scene.agent({ log_file: "logs/" });
      const resumes = (word: string): Promise<boolean> =>
        happens(() => agent.log(word).then(() => scene.read("logs/consul.log").includes(word)));
      renameSync(scene.path("logs/consul.log"), scene.path("moved"));
      const moved = await resumes("after-move");
      renameSync(scene.path("logs"), scene.path("gone"));
      return { moved, removed: await resumes("after-removal") };
    },
    want: { moved: true, removed: true },
    consul: { moved: false, removed: false },
  },
  {
    name: "the audit file returns after its directory is removed",
    observe: async (scene) => {
      const sink = {
        main: {
          type: "file",
          format: "json",
          path: scene.path("audit/audit.json"),
          delivery_guarantee: "best-effort",
        },
      };
      const agent = await scene.agent({ audit: { enabled: true, sink } });
      rmSync(scene.path("audit"), { recursive: true });
      await agent.log("after-removal");
      return happens(() =>
        readdirSync(scene.path("audit")).some((name) =>
          scene.read(`audit/${name}`).includes("after-removal"),
        ),
      );
    },
    want: true,
    consul: undefined,
  },
  ...["DGRAM", "STREAM"].map((kind): Row => ({
    name: `a late syslog daemon on a ${kind} socket gets the lines of the start, and its successor gets later ones`,
    needs: "namespaces",
    observe: async (scene) => {
      const link = `ln -s '${scene.path("syslog")}' /run/syslog`;
      const agent = await scene.launch({ enable_syslog: true }, scene.isolated(link));
      const startsWithout = await happens(() => agent.output().includes("agent running"));
      const daemon = ["python3", join(import.meta.dirname, "receiver.py"), "syslog", kind] as const;
      const first = scene.start(...daemon);
      const line = /^<133>.* consul\[\d+\]: +agent: Consul agent running!$/mu;
      const late = await happens(() => line.test(first.output()));
      await first.end("SIGKILL");
      rmSync(scene.path("syslog"));
      const second = scene.start(...daemon);
      const restarted = await happens(() => agent.child.kill("SIGHUP") && second.output().includes("hangup"));
      return { startsWithout, late, restarted };
    },
    want: { startsWithout: true, late: true, restarted: true },
    consul: { startsWithout: false, late: true, restarted: true },
  })),
];
