"""Registers itself, discovers a service, follows a key and leads under a lock.

docs/build/languages.md explains it.
"""

import logging
import os
import signal
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread

from consul import Check, Consul, ConsulException, NotFound
from requests import RequestException

LOCK_KEY = "shop/leader"
# Marks the key as a lock for Consul's other clients.
LOCK_FLAGS = 3304740253564472344
TTL_SECONDS = 15
# Time to lead after a renewal. It must be shorter than the session's TTL and its lock delay.
LEASE_SECONDS = 10
ERRORS = (ConsulException, RequestException)

log = logging.getLogger("shop")


class Shop:
    def __init__(self, port):
        self.consul = connect()
        self.id = f"shop-{port}"
        self.port = port
        self.state = {}
        self.registered = False
        self.session = None
        self.lead_until = 0
        self.stopping = Event()
        self.resigning = Event()

    def run(self):
        # Daemons, because nothing can cancel a blocking query.
        for query in (self.read_config, self.read_prices):
            Thread(target=watch, args=(self.stopping, query), daemon=True).start()
        tasks = [Thread(target=self.register), Thread(target=self.campaign)]
        for task in tasks:
            task.start()

        try:
            self.work()
        finally:
            # The lock is released only after the work has stopped.
            self.stopping.set()
            self.resigning.set()
            for task in tasks:
                task.join()

    def report(self, text):
        # One write, so that the lines of two threads do not mix.
        print(f"{self.id} {text}\n", end="", flush=True)

    def update(self, name, value):
        """Stores a value, and prints it if it has changed."""
        value = value or "none"
        if self.state.get(name) != value:
            self.state[name] = value
            self.report(f"{name} {value}")

    def read_config(self, index):
        index, entry = self.consul.kv.get("shop/config", index=index, wait="1m")
        value = entry and entry["Value"]
        self.update("config", value and value.decode(errors="replace"))
        return index

    def read_prices(self, index):
        index, entries = self.consul.health.service("prices", passing=True, index=index, wait="1m")
        addresses = (
            f"{entry['Service']['Address'] or entry['Node']['Address']}:{entry['Service']['Port']}"
            for entry in entries
        )
        self.update("prices", " ".join(sorted(addresses)))
        return index

    def register(self):
        """Keeps the instance registered and its check passing until it stops."""
        repeat(self.stopping, 5, self.heartbeat)
        try:
            if self.consul.agent.service.deregister(self.id):
                self.report("deregistered")
        except ERRORS as error:
            log.warning(error)

    def heartbeat(self):
        agent = self.consul.agent
        if not self.registered:
            check = Check.ttl(f"{TTL_SECONDS}s") | {"DeregisterCriticalServiceAfter": "10m"}
            agent.service.register("shop", service_id=self.id, port=self.port, check=check)
            self.report("registered")
        self.registered = agent.check.ttl_pass(f"service:{self.id}")

    def campaign(self):
        """Competes for the lock until it resigns, and extends lead_until while it holds the lock."""
        watch(self.resigning, self.hold_lock)
        if self.session is None:
            return
        try:
            # Without the release, the next leader would wait for the lock delay.
            self.consul.kv.put(LOCK_KEY, self.id, flags=LOCK_FLAGS, release=self.session)
            self.consul.session.destroy(self.session)
        except ERRORS as error:
            log.warning(error)

    def hold_lock(self, index):
        kv, sessions = self.consul.kv, self.consul.session
        self.session = self.session or sessions.create(self.id, ttl=TTL_SECONDS)

        deadline = time.monotonic() + LEASE_SECONDS
        try:
            sessions.renew(self.session)
        except NotFound:
            self.lead_until, self.session = 0, None
            raise

        index, entry = kv.get(LOCK_KEY, index=index, wait="3s")
        holder = entry and entry.get("Session")
        self.lead_until = deadline if holder == self.session else 0
        if not holder:
            kv.put(LOCK_KEY, self.id, flags=LOCK_FLAGS, acquire=self.session)
        return index

    def work(self):
        """Does one step per second while this instance leads. A step must take less than 5 seconds."""
        # Sleeps, because the signal handler could deadlock with stopping.wait() in this thread.
        while not self.stopping.is_set():
            if self.leads():
                self.report("leading")
                while self.leads():
                    self.report("working")
                    time.sleep(1)
                self.report("stopped leading")
            time.sleep(0.1)

    def leads(self):
        return not self.stopping.is_set() and time.monotonic() < self.lead_until


def connect():
    # The library reads only "true" as true, and lets any other value turn off TLS or verification.
    ssl = os.getenv("CONSUL_HTTP_SSL", "").lower() in ("true", "t", "1")
    https = os.getenv("CONSUL_HTTP_ADDR", "").lower().startswith("https://")
    verify = os.getenv("CONSUL_HTTP_SSL_VERIFY", "").lower() not in ("false", "f", "0")
    consul = Consul(scheme="https" if ssl or https else "http", verify=verify, connections_timeout=5)
    # A token from a file may end in a newline, whose error would quote it in the log.
    consul.token = (consul.token or "").strip()
    return consul


def watch(stop, query):
    """Repeats a blocking query. Starts over after an error, or if the index goes back."""
    index = 0

    def step():
        nonlocal index
        previous, index = index, 0
        latest = int(query(previous))
        index = latest if latest >= previous else 0

    repeat(stop, 0, step)


def repeat(stop, interval, step):
    """Calls step until stop is set. After errors, backs off from 1 to 8 seconds."""
    backoff = 0
    while not stop.is_set():
        try:
            step()
            backoff = 0
        except ERRORS as error:
            log.warning(error)
            backoff = min(max(2 * backoff, 1), 8)
        stop.wait(backoff or interval)


def main():
    if len(sys.argv) != 2:
        sys.exit("usage: shop.py PORT")
    shop = Shop(int(sys.argv[1]))

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(shop.state.get("config", "none").encode())

    server = ThreadingHTTPServer(("", shop.port), Handler)
    Thread(target=server.serve_forever, daemon=True).start()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: shop.stopping.set())
    shop.run()


if __name__ == "__main__":
    main()
