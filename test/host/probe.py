"""Prints a line for each probe: tcp,HOST,PORT or dns,HOST[,SOURCE] or ping,HOST."""
import socket
import sys
import time


def exchange(to, request, source=""):
    """Returns the first reply that comes from `to`, and its source. After 30 seconds, returns any last one."""
    udp = socket.socket(socket.AF_INET6 if ":" in to[0] else socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind((source, 0))
    udp.settimeout(1)
    reply, sender, end = b"", ("nowhere",), time.monotonic() + 30
    while sender[0] != to[0] and time.monotonic() < end:
        time.sleep(0.1)
        try:
            udp.sendto(request, to)
            reply, sender = udp.recvfrom(4096)
        except OSError:
            continue
    return reply, sender[0]


def dns(host, source=""):
    query = b"\0\1\1\0\0\1\0\0\0\0\0\0\6consul\7service\6consul\0\0\1\0\1"
    return exchange((host, 8600), query, source)[1]


def ping(host):
    return "ack" if exchange((host, 8301), b"\0\x81\xa5SeqNo\1")[0] else "silent"


def tcp(host, port):
    try:
        socket.create_connection((host, int(port)), 30).close()
        return "open"
    except ConnectionRefusedError:
        return "closed"


for word in sys.argv[1:]:
    kind, *args = word.split(",")
    print({"dns": dns, "ping": ping, "tcp": tcp}[kind](*args))
