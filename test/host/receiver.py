"""Prints the messages that arrive at a Unix socket. Arguments: PATH and DGRAM or STREAM."""
import socket
import sys

path, kind = sys.argv[1:]
receiver = socket.socket(socket.AF_UNIX, getattr(socket, "SOCK_" + kind))
receiver.bind(path)
print("listening", flush=True)
if kind == "STREAM":
    receiver.listen()
    receiver, _ = receiver.accept()
while message := receiver.recv(1 << 20):
    print(message.decode(), flush=True)
