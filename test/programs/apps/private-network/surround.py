"""Runs a command among mocks, and prints what they have received. Start it in a network namespace of its own."""
import json, os, socket, subprocess, sys, threading

assert [name for _, name in socket.if_nameindex() if name.startswith(('eth', 'en', 'wl'))] == []
for line in ['link set lo up', 'address add 198.51.100.7/32 dev lo', 'address add 2001:db8::7/128 dev lo nodad']:
    subprocess.run(['ip', *line.split()], check=True, env={'PATH': '/usr/sbin:/usr/bin:/sbin:/bin'})

STREAM, DATAGRAM = socket.SOCK_STREAM, socket.SOCK_DGRAM
os.makedirs('sockets', exist_ok=True)
MOCKS = {
    'tcp4 loopback': (socket.AF_INET, STREAM, ('127.0.0.1', 7001)),
    'tcp6 loopback': (socket.AF_INET6, STREAM, ('::1', 7002)),
    'tcp4': (socket.AF_INET, STREAM, ('198.51.100.7', 7003)),
    'tcp6': (socket.AF_INET6, STREAM, ('2001:db8::7', 7004)),
    'udp4': (socket.AF_INET, DATAGRAM, ('198.51.100.7', 7005)),
    'udp6': (socket.AF_INET6, DATAGRAM, ('::1', 7006)),
    'proxy': (socket.AF_INET, STREAM, ('127.0.0.1', 7007)),
    'orphan': (socket.AF_INET, STREAM, ('127.0.0.1', 7008)),
    'unix': (socket.AF_UNIX, STREAM, os.path.abspath('sockets/stream')),
    'unix relative': (socket.AF_UNIX, STREAM, 'relative.sock'),
    'unix datagram': (socket.AF_UNIX, DATAGRAM, os.path.abspath('datagram.sock')),
    'unix abstract': (socket.AF_UNIX, STREAM, '\0mock'),
}
received = set()


def serve(name, mock):
    while True:
        if mock.type == STREAM:
            mock.accept()[0].close()
        else:
            mock.recv(100)
        received.add(name)


for name, (family, kind, address) in MOCKS.items():
    if isinstance(address, str) and os.path.lexists(address.lstrip('\0')):
        os.remove(address)
    mock = socket.socket(family, kind)
    mock.bind(address)
    if kind == STREAM:
        mock.listen()
    threading.Thread(target=serve, args=(name, mock), daemon=True).start()

env = {**os.environ, 'http_proxy': 'http://127.0.0.1:7007'}
ran = subprocess.run(sys.argv[1:], env=env, capture_output=True, text=True)
print(json.dumps({'code': ran.returncode, 'output': ran.stdout + ran.stderr, 'received': sorted(received)}))
