/** What `proconsul/client` promises, done once; `test/client/runtimes.test.ts` runs it in every runtime. */

/** Does a bit of everything below `prefix`, and tells what came of it. */
export async function tour({ Consul, ConsulError }, options, prefix) {
  const consul = new Consul(options);
  const key = `${prefix}/color`;
  const seen = [];
  await consul.put("/v1/kv/{key}", { key, body: "blaß" });
  seen.push(await consul.get("/v1/kv/{key}", { key, raw: true }));
  seen.push(await consul.get("/v1/kv/{key}", { key: `${prefix}/none` }));
  await consul.get("/v1/agent/service/{id}", { id: "nobody" }).catch((error) => {
    seen.push(error instanceof ConsulError && error.code);
  });
  for await (const color of consul.watch("/v1/kv/{key}", { key, raw: true })) {
    seen.push(`watched ${color}`);
    if (color === "red") break;
    await consul.put("/v1/kv/{key}", { key, body: "red" });
  }
  for await (const { op } of consul.stream([`kv:${prefix}/`])) {
    seen.push(op);
    if (op === "ready") break;
  }
  const lock = await consul.lock(`${prefix}/lock`);
  await lock.release();
  for await (const term of consul.lead(`${prefix}/leader`)) {
    seen.push(term.fencingToken > 0);
    break;
  }
  const { body } = await consul.open("GET", "/v1/snapshot", {});
  let size = 0;
  for await (const chunk of body) size += chunk.length;
  seen.push(size > 0);
  const waiting = consul.get("/v1/kv/{key}", { key, index: 1e9 }, { signal: AbortSignal.timeout(50) });
  await waiting.catch((error) => seen.push(error.name));
  seen.push(await consul.kv.json().update(`${prefix}/count`, (n = 0) => n + 1));
  const registration = await consul.register({ name: prefix, port: 80 });
  const discovery = await consul.discover(prefix);
  seen.push((await discovery.wait()).port);
  discovery.close();
  await registration.deregister();
  // Each of these would keep the process alive.
  await consul.discover(prefix);
  await consul.lock(`${prefix}/lock`);
  consul.queue(`${prefix}/jobs`).work(() => {});
  await consul.close();
  return JSON.stringify(seen);
}

/** Sends writes to an instance that drops them, each after a read that leaves a connection to reuse. */
export async function dropWrites({ Consul }, address) {
  const consul = new Consul(address);
  const service = await consul.discover("dropping");
  for (const method of ["POST", "PUT", "DELETE"]) {
    await (await service.fetch("/")).text();
    await service.fetch("/", { method }).catch(() => undefined);
  }
  // The same server stands in for an agent.
  const { url } = await service.fetch("/", { method: "HEAD" });
  const client = new Consul(new URL(url).origin);
  await client.get("/v1/status/leader");
  await client.put("/v1/event/fire/{name}", { name: "deploy" }).catch(() => undefined);
  await Promise.all([client.close(), consul.close()]);
}
